;; spin: loops forever without calling a function, so that no host function can
;; interrupt it.
(module
  (memory (export "memory") 1)
  (func (export "_start") (loop $again (br $again))))
