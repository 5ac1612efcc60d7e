;; The loops of select-loops.ts. `npm run wasm` compiles this file.
;;
;; Each reads the 32-bit row numbers from $row up to $end, of which there is at least one. Those
;; that select write the rows that pass from $to on, without branches, and return the new end.
(module
  (memory (export "memory") 1 1)

  ;; Cells and validity bytes are indexed by position. $passes has a bit for each outcome, as
  ;; comparison.ts defines them.
  (func (export "selectDoubles") (param $row i32) (param $end i32) (param $to i32)
    (param $cell i32) (param $valid i32) (param $passes i32) (param $constant f64) (result i32)
    (local $value f64)
    (loop $next
      (local.set $value (f64.load (local.get $cell)))
      (i32.store (local.get $to) (i32.load (local.get $row)))
      (local.set $to (i32.add (local.get $to) (i32.shl
        (i32.and (i32.load8_u (local.get $valid)) (i32.shr_u (local.get $passes) (i32.or
          (f64.le (local.get $value) (local.get $constant))
          (i32.shl (f64.ge (local.get $value) (local.get $constant)) (i32.const 1)))))
        (i32.const 2))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (local.set $valid (i32.add (local.get $valid) (i32.const 1)))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end))))
    (local.get $to))

  (func (export "selectIntegers") (param $row i32) (param $end i32) (param $to i32)
    (param $cell i32) (param $valid i32) (param $passes i32) (param $constant i64) (result i32)
    (local $value i64)
    (loop $next
      (local.set $value (i64.load (local.get $cell)))
      (i32.store (local.get $to) (i32.load (local.get $row)))
      (local.set $to (i32.add (local.get $to) (i32.shl
        (i32.and (i32.load8_u (local.get $valid)) (i32.shr_u (local.get $passes) (i32.or
          (i64.le_s (local.get $value) (local.get $constant))
          (i32.shl (i64.ge_s (local.get $value) (local.get $constant)) (i32.const 1)))))
        (i32.const 2))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (local.set $valid (i32.add (local.get $valid) (i32.const 1)))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end))))
    (local.get $to))

  ;; Each position has an index into the bytes.
  (func (export "selectBytes") (param $row i32) (param $end i32) (param $to i32)
    (param $index i32) (param $bytes i32) (param $expected i32) (result i32)
    (local $byte i32)
    (loop $next
      (local.set $byte (i32.load8_u (i32.add (local.get $bytes) (i32.load (local.get $index)))))
      (i32.store (local.get $to) (i32.load (local.get $row)))
      (local.set $to (i32.add (local.get $to) (i32.shl
        (i32.eq (local.get $byte) (local.get $expected))
        (i32.const 2))))
      (local.set $index (i32.add (local.get $index) (i32.const 4)))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end))))
    (local.get $to))

  ;; Each row has a code, and each code a result. Returns 0 as soon as a result is 0.
  (func (export "selectCodes") (param $row i32) (param $end i32) (param $to i32)
    (param $codes i32) (param $results i32) (param $expected i32) (result i32)
    (local $result i32)
    (loop $next
      (local.set $result (i32.load8_u (i32.add (local.get $results) (i32.load
        (i32.add (local.get $codes) (i32.shl (i32.load (local.get $row)) (i32.const 2)))))))
      (if (i32.eqz (local.get $result)) (then (return (i32.const 0))))
      (i32.store (local.get $to) (i32.load (local.get $row)))
      (local.set $to (i32.add (local.get $to) (i32.shl
        (i32.eq (local.get $result) (local.get $expected))
        (i32.const 2))))
      (local.set $row (i32.add (local.get $row) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $row) (local.get $end))))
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
