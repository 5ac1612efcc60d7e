;; The loops of number-loops.ts. `npm run wasm` compiles this file.
;;
;; Ranges are given by addresses, end before $end, and are never empty.
(module
  (memory (export "memory") 1 1)

  ;; These replace doubles with their results. The right operand is 8,448 bytes after the left one.
  (func (export "+") (param $at i32) (param $end i32)
    (loop $next
      (v128.store (local.get $at) (f64x2.add (v128.load (local.get $at))
        (v128.load offset=8448 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  (func (export "-") (param $at i32) (param $end i32)
    (loop $next
      (v128.store (local.get $at) (f64x2.sub (v128.load (local.get $at))
        (v128.load offset=8448 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  (func (export "*") (param $at i32) (param $end i32)
    (loop $next
      (v128.store (local.get $at) (f64x2.mul (v128.load (local.get $at))
        (v128.load offset=8448 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  (func (export "/") (param $at i32) (param $end i32)
    (loop $next
      (v128.store (local.get $at) (f64x2.div (v128.load (local.get $at))
        (v128.load offset=8448 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end)))))

  ;; These do the same for 64-bit integers, and return 0 if a result has overflowed, which shows in
  ;; its sign. Divisors must be positive.
  (func (export "integer +") (param $at i32) (param $end i32) (result i32)
    (local $a i64) (local $b i64) (local $result i64) (local $signs i64)
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $b (i64.load offset=8448 (local.get $at)))
      (local.set $result (i64.add (local.get $a) (local.get $b)))
      (local.set $signs (i64.or (local.get $signs) (i64.and
        (i64.xor (local.get $a) (local.get $result)) (i64.xor (local.get $b) (local.get $result)))))
      (i64.store (local.get $at) (local.get $result))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (i64.ge_s (local.get $signs) (i64.const 0)))

  (func (export "integer -") (param $at i32) (param $end i32) (result i32)
    (local $a i64) (local $b i64) (local $result i64) (local $signs i64)
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $b (i64.load offset=8448 (local.get $at)))
      (local.set $result (i64.sub (local.get $a) (local.get $b)))
      (local.set $signs (i64.or (local.get $signs) (i64.and
        (i64.xor (local.get $a) (local.get $result)) (i64.xor (local.get $b) (local.get $a)))))
      (i64.store (local.get $at) (local.get $result))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (i64.ge_s (local.get $signs) (i64.const 0)))

  (func (export "integer /") (param $at i32) (param $end i32) (result i32)
    (local $a i64) (local $b i64) (local $result i64) (local $signs i64)
    (loop $next
      (local.set $a (i64.load (local.get $at)))
      (local.set $b (i64.load offset=8448 (local.get $at)))
      (local.set $result (i64.div_s (local.get $a) (local.get $b)))
      (i64.store (local.get $at) (local.get $result))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (i64.ge_s (local.get $signs) (i64.const 0)))

  ;; Copies the 64-bit cell at $value to the cell of each 32-bit row number.
  (func (export "scatter") (param $row i32) (param $end i32) (param $value i32)
    (local $cell i64)
    (local.set $cell (i64.load (local.get $value)))
    (loop $next
      (i64.store (i32.shl (i32.load (local.get $row)) (i32.const 3)) (local.get $cell))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end)))))

  ;; Adds up the low and the high halves of 64-bit integers, and stores both sums as doubles at 0.
  (func (export "sumHalves") (param $at i32) (param $end i32)
    (local $low i64) (local $high i64)
    (loop $next
      (local.set $low (i64.add (local.get $low) (i64.load32_u (local.get $at))))
      (local.set $high (i64.add (local.get $high) (i64.load32_s offset=4 (local.get $at))))
      (local.set $at (i32.add (local.get $at) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (f64.store (i32.const 0) (f64.convert_i64_s (local.get $low)))
    (f64.store (i32.const 8) (f64.convert_i64_s (local.get $high)))))
