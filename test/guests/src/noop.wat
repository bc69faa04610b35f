;; noop: does nothing, so that only the overhead of the platform remains.
(module
  (memory (export "memory") 1)
  (func (export "_start")))
