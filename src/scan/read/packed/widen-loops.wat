;; The loops of packed-chunk.ts. `npm run wasm` compiles this file.
;;
;; Each reads cells at $from, and writes wider ones from $to up to $end or a little beyond.
(module
  (memory (export "memory") 1 1)

  ;; These add unsigned distances of 1, 2 and 4 bytes to a base, giving 32-bit integers.
  (func (export "widen1") (param $from i32) (param $to i32) (param $end i32) (param $base i32)
    (loop $next
      (v128.store (local.get $to) (i32x4.add (i32x4.splat (local.get $base))
        (i32x4.extend_low_i16x8_u (v128.load8x8_u (local.get $from)))))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  (func (export "widen2") (param $from i32) (param $to i32) (param $end i32) (param $base i32)
    (loop $next
      (v128.store (local.get $to) (i32x4.add (i32x4.splat (local.get $base))
        (v128.load16x4_u (local.get $from))))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  (func (export "widen4") (param $from i32) (param $to i32) (param $end i32) (param $base i32)
    (loop $next
      (v128.store (local.get $to) (i32x4.add (i32x4.splat (local.get $base))
        (v128.load (local.get $from))))
      (local.set $from (i32.add (local.get $from) (i32.const 16)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Multiplies unsigned 32-bit distances by $scale, and adds the 64-bit base with these halves.
  (func (export "toIntegers") (param $from i32) (param $to i32) (param $end i32)
    (param $scale i32) (param $low i32) (param $high i32)
    (local $bases v128) (local $scales v128)
    (local.set $scales (i32x4.splat (local.get $scale)))
    (local.set $bases (i64x2.splat (i64.or
      (i64.extend_i32_u (local.get $low))
      (i64.shl (i64.extend_i32_u (local.get $high)) (i64.const 32)))))
    (loop $next
      (v128.store (local.get $to) (i64x2.add (local.get $bases)
        (i64x2.extmul_low_i32x4_u (v128.load64_zero (local.get $from)) (local.get $scales))))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  (func (export "toWholeDoubles") (param $from i32) (param $to i32) (param $end i32)
    (loop $next
      (v128.store (local.get $to) (f64x2.convert_low_i32x4_s (v128.load64_zero (local.get $from))))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Divides signed 32-bit integers by $scale.
  (func (export "toDoubles") (param $from i32) (param $to i32) (param $end i32) (param $scale f64)
    (loop $next
      (v128.store (local.get $to) (f64x2.div
        (f64x2.convert_low_i32x4_s (v128.load64_zero (local.get $from)))
        (f64x2.splat (local.get $scale))))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end))))))
