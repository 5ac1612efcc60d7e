;; The loops of select-loops.ts. `npm run wasm` compiles this file.
;;
;; A selection takes two steps: a byte, its mark, is written for each position, and then the rows
;; with the expected mark are kept, four at a time and without branches. No range is empty, and the
;; marks begin at a multiple of 16.
(module
  (memory (export "memory") 1 1)

  ;; Cells and validity bytes are indexed by position. $passes has a bit for each outcome, as
  ;; comparison.ts defines them.
  (func (export "markDoubles") (param $mark i32) (param $end i32)
    (param $cell i32) (param $valid i32) (param $passes i32) (param $constant f64)
    (local $value f64)
    (loop $next
      (local.set $value (f64.load (local.get $cell)))
      (i32.store8 (local.get $mark)
        (i32.and (i32.load8_u (local.get $valid)) (i32.shr_u (local.get $passes) (i32.or
          (f64.le (local.get $value) (local.get $constant))
          (i32.shl (f64.ge (local.get $value) (local.get $constant)) (i32.const 1))))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (local.set $valid (i32.add (local.get $valid) (i32.const 1)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end)))))

  (func (export "markIntegers") (param $mark i32) (param $end i32)
    (param $cell i32) (param $valid i32) (param $passes i32) (param $constant i64)
    (local $value i64)
    (loop $next
      (local.set $value (i64.load (local.get $cell)))
      (i32.store8 (local.get $mark)
        (i32.and (i32.load8_u (local.get $valid)) (i32.shr_u (local.get $passes) (i32.or
          (i64.le_s (local.get $value) (local.get $constant))
          (i32.shl (i64.ge_s (local.get $value) (local.get $constant)) (i32.const 1))))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (local.set $valid (i32.add (local.get $valid) (i32.const 1)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end)))))

  ;; Each position has a 32-bit index into the bytes. Returns 0 if one of the marks is 0.
  (func (export "markBytes") (param $mark i32) (param $end i32)
    (param $index i32) (param $bytes i32) (result i32)
    (local $byte i32) (local $signs i32)
    (loop $next
      (local.set $byte (i32.load8_u (i32.add (local.get $bytes) (i32.load (local.get $index)))))
      (i32.store8 (local.get $mark) (local.get $byte))
      (local.set $signs (i32.or (local.get $signs) (i32.sub (local.get $byte) (i32.const 1))))
      (local.set $index (i32.add (local.get $index) (i32.const 4)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end))))
    (i32.ge_s (local.get $signs) (i32.const 0)))

  ;; Writes the 32-bit row numbers with the expected mark from $to on, and returns their end.
  ;; $shuffles has 16 bytes for each subset of four rows, which move those to the front.
  (func (export "keep") (param $mark i32) (param $end i32) (param $expected i32)
    (param $row i32) (param $to i32) (param $shuffles i32) (result i32)
    (local $bits i32) (local $wanted v128)
    (local.set $wanted (i8x16.splat (local.get $expected)))
    (v128.store (local.get $end) (v128.not (local.get $wanted)))
    (loop $next
      (local.set $bits (i8x16.bitmask (i8x16.eq (v128.load (local.get $mark)) (local.get $wanted))))
      (loop $four
        (v128.store (local.get $to) (i8x16.swizzle (v128.load (local.get $row))
          (v128.load (i32.add (local.get $shuffles)
            (i32.shl (i32.and (local.get $bits) (i32.const 15)) (i32.const 4))))))
        (local.set $to (i32.add (local.get $to)
          (i32.shl (i32.popcnt (i32.and (local.get $bits) (i32.const 15))) (i32.const 2))))
        (local.set $bits (i32.shr_u (local.get $bits) (i32.const 4)))
        (local.set $row (i32.add (local.get $row) (i32.const 16)))
        (local.set $mark (i32.add (local.get $mark) (i32.const 4)))
        (br_if $four (i32.and (local.get $mark) (i32.const 15))))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end))))
    (local.get $to))

  ;; Writes a byte for each row: its bit, inverted if $flip is 1.
  (func (export "expandBits") (param $row i32) (param $end i32) (param $to i32)
    (param $bits i32) (param $flip i32)
    (local $number i32)
    (loop $next
      (local.set $number (i32.load (local.get $row)))
      (i32.store8 (local.get $to) (i32.xor (local.get $flip) (i32.and (i32.const 1) (i32.shr_u
        (i32.load8_u (i32.add (local.get $bits) (i32.shr_u (local.get $number) (i32.const 3))))
        (i32.and (local.get $number) (i32.const 7))))))
      (local.set $to (i32.add (local.get $to) (i32.const 1)))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end))))))
