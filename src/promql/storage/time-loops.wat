;; The loop of milliseconds.ts. `npm run wasm` compiles this file.
(module
  (memory (export "memory") 1 1)

  ;; Replaces the nanoseconds from address 0 up to $end, or one cell further, by doubles of whole
  ;; milliseconds. It computes what msAt() does, for two cells at a time.
  (func (export "toMilliseconds") (param $end i32)
    (local $at i32) (local $cells v128) (local $high v128) (local $low v128)
    (loop $next
      (local.set $cells (v128.load (local.get $at)))
      (local.set $high (f64x2.convert_low_i32x4_s
        (i8x16.shuffle 4 5 6 7 12 13 14 15 0 1 2 3 8 9 10 11 (local.get $cells) (local.get $cells))))
      (local.set $low (f64x2.convert_low_i32x4_u
        (i8x16.shuffle 0 1 2 3 8 9 10 11 4 5 6 7 12 13 14 15 (local.get $cells) (local.get $cells))))
      (v128.store (local.get $at) (f64x2.add
        (f64x2.mul (local.get $high) (v128.const f64x2 4294 4294))
        (f64x2.floor (f64x2.div
          (f64x2.add (f64x2.mul (local.get $high) (v128.const f64x2 967296 967296)) (local.get $low))
          (v128.const f64x2 1e6 1e6)))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))))
