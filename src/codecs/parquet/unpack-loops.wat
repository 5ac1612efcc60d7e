;; The inner loops of packed-integers.ts. `npm run wasm` compiles this file.
;;
;; Each function writes the cells from the address $to up to $end, of which there is at least one.
;; Packed values begin at bit number $bit of the memory. A function may read and write up to 64
;; bytes beyond its ranges. The caller checks all other bounds.
(module
  (memory (export "memory") 1)

  ;; Repeats eight bytes, which are two cells of 32 bits or one of 64.
  (func (export "fill") (param $low i32) (param $high i32) (param $to i32) (param $end i32)
    (local $cells v128)
    (local.set $cells (i64x2.splat (call $join (local.get $low) (local.get $high))))
    (loop $next
      (v128.store (local.get $to) (local.get $cells))
      (v128.store offset=16 (local.get $to) (local.get $cells))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Unpacks values of up to 25 bits into cells of 32.
  (func (export "unpack") (param $bit i32) (param $width i32) (param $to i32) (param $end i32)
    (local $mask i32)
    (local.set $mask (i32.sub (i32.shl (i32.const 1) (local.get $width)) (i32.const 1)))
    (loop $next
      (i32.store (local.get $to) (i32.and (local.get $mask) (i32.shr_u
        (i32.load (i32.shr_u (local.get $bit) (i32.const 3)))
        (i32.and (local.get $bit) (i32.const 7)))))
      (local.set $bit (i32.add (local.get $bit) (local.get $width)))
      (local.set $to (i32.add (local.get $to) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Unpacks indexes, and copies their 64-bit entries from the dictionary at address 0. Returns 0 if
  ;; an index is not below $entries.
  (func (export "lookUp")
    (param $bit i32) (param $width i32) (param $entries i32) (param $to i32) (param $end i32)
    (result i32)
    (local $mask i32) (local $index i32)
    (local.set $mask (i32.sub (i32.shl (i32.const 1) (local.get $width)) (i32.const 1)))
    (loop $next
      (local.set $index (i32.and (local.get $mask) (i32.shr_u
        (i32.load (i32.shr_u (local.get $bit) (i32.const 3)))
        (i32.and (local.get $bit) (i32.const 7)))))
      (if (i32.ge_u (local.get $index) (local.get $entries)) (then (return (i32.const 0))))
      (i64.store (local.get $to) (i64.load (i32.shl (local.get $index) (i32.const 3))))
      (local.set $bit (i32.add (local.get $bit) (local.get $width)))
      (local.set $to (i32.add (local.get $to) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end))))
    (i32.const 1))

  ;; Makes each 64-bit cell the sum of the cell before it, a minimum, and a delta of up to 64 bits.
  (func (export "addDeltas")
    (param $bit i32) (param $width i32) (param $minLow i32) (param $minHigh i32)
    (param $to i32) (param $end i32)
    (local $min i64) (local $mask i64) (local $sum i64) (local $delta i64)
    (local $byte i32) (local $shift i64)
    (local.set $min (call $join (local.get $minLow) (local.get $minHigh)))
    (local.set $sum (i64.load (i32.sub (local.get $to) (i32.const 8))))
    ;; Regular times have deltas without any bits.
    (if (i32.eqz (local.get $width)) (then
      (loop $regular
        (i64.store (local.get $to) (local.tee $sum (i64.add (local.get $sum) (local.get $min))))
        (i64.store offset=8 (local.get $to)
          (local.tee $sum (i64.add (local.get $sum) (local.get $min))))
        (local.set $to (i32.add (local.get $to) (i32.const 16)))
        (br_if $regular (i32.lt_u (local.get $to) (local.get $end))))
      (return)))
    (local.set $mask
      (i64.shr_u (i64.const -1) (i64.extend_i32_u (i32.sub (i32.const 64) (local.get $width)))))
    (loop $next
      (local.set $byte (i32.shr_u (local.get $bit) (i32.const 3)))
      (local.set $shift (i64.extend_i32_u (i32.and (local.get $bit) (i32.const 7))))
      (local.set $delta (i64.shr_u (i64.load (local.get $byte)) (local.get $shift)))
      ;; A wider delta may reach into a ninth byte.
      (if (i32.gt_u (local.get $width) (i32.const 57)) (then
        (local.set $delta (i64.or (local.get $delta) (i64.shl
          (i64.load offset=1 (local.get $byte))
          (i64.sub (i64.const 8) (local.get $shift)))))))
      (local.set $sum (i64.add (local.get $sum)
        (i64.add (local.get $min) (i64.and (local.get $delta) (local.get $mask)))))
      (i64.store (local.get $to) (local.get $sum))
      (local.set $bit (i32.add (local.get $bit) (local.get $width)))
      (local.set $to (i32.add (local.get $to) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Assembles 64-bit cells from eight planes of $plane bytes each, eight cells at a time. Bytes
  ;; are interleaved into pairs, pairs into halves, and halves into cells.
  (func (export "unite8") (param $from i32) (param $plane i32) (param $to i32) (param $end i32)
    (local $bytes01 v128) (local $bytes23 v128) (local $bytes45 v128) (local $bytes67 v128)
    (local $low v128) (local $high v128)
    (loop $next
      (local.set $bytes01 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 0))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 1))))))
      (local.set $bytes23 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 2))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 3))))))
      (local.set $bytes45 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 4))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 5))))))
      (local.set $bytes67 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 6))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 7))))))
      (local.set $low (i8x16.shuffle 0 1 16 17 2 3 18 19 4 5 20 21 6 7 22 23
        (local.get $bytes01) (local.get $bytes23)))
      (local.set $high (i8x16.shuffle 0 1 16 17 2 3 18 19 4 5 20 21 6 7 22 23
        (local.get $bytes45) (local.get $bytes67)))
      (v128.store offset=0 (local.get $to)
        (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $low) (local.get $high)))
      (v128.store offset=16 (local.get $to)
        (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $low) (local.get $high)))
      (local.set $low (i8x16.shuffle 8 9 24 25 10 11 26 27 12 13 28 29 14 15 30 31
        (local.get $bytes01) (local.get $bytes23)))
      (local.set $high (i8x16.shuffle 8 9 24 25 10 11 26 27 12 13 28 29 14 15 30 31
        (local.get $bytes45) (local.get $bytes67)))
      (v128.store offset=32 (local.get $to)
        (i8x16.shuffle 0 1 2 3 16 17 18 19 4 5 6 7 20 21 22 23 (local.get $low) (local.get $high)))
      (v128.store offset=48 (local.get $to)
        (i8x16.shuffle 8 9 10 11 24 25 26 27 12 13 14 15 28 29 30 31 (local.get $low) (local.get $high)))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 64)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  ;; Does the same for 32-bit cells and four planes.
  (func (export "unite4") (param $from i32) (param $plane i32) (param $to i32) (param $end i32)
    (local $bytes01 v128) (local $bytes23 v128)
    (loop $next
      (local.set $bytes01 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 0))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 1))))))
      (local.set $bytes23 (i8x16.shuffle 0 16 1 17 2 18 3 19 4 20 5 21 6 22 7 23
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 2))))
        (v128.load64_zero (i32.add (local.get $from) (i32.mul (local.get $plane) (i32.const 3))))))
      (v128.store offset=0 (local.get $to) (i8x16.shuffle 0 1 16 17 2 3 18 19 4 5 20 21 6 7 22 23
        (local.get $bytes01) (local.get $bytes23)))
      (v128.store offset=16 (local.get $to) (i8x16.shuffle 8 9 24 25 10 11 26 27 12 13 28 29 14 15 30 31
        (local.get $bytes01) (local.get $bytes23)))
      (local.set $from (i32.add (local.get $from) (i32.const 8)))
      (local.set $to (i32.add (local.get $to) (i32.const 32)))
      (br_if $next (i32.lt_u (local.get $to) (local.get $end)))))

  (func $join (param $low i32) (param $high i32) (result i64)
    (i64.or
      (i64.extend_i32_u (local.get $low))
      (i64.shl (i64.extend_i32_u (local.get $high)) (i64.const 32)))))
