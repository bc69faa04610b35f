;; Two interfaces differ only in their package.
(component
  (core module $m (func (export "f")))
  (core instance $i (instantiate $m))
  (func $f (canon lift (core func $i "f")))
  (instance $orders (export "get" (func $f)))
  (export "a:b/orders" (instance $orders))
  (export "c:d/orders" (instance $orders)))
