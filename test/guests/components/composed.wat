;; Calls a function of a component through the canonical ABI.
(component
  (core module $m (func (export "f")))
  (core instance $i (instantiate $m))
  (func $f (canon lift (core func $i "f")))
  (core func (canon lower (func $f))))
