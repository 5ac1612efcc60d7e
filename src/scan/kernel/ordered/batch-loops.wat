;; The loops of batch-loops.ts. `npm run wasm` compiles this file.
;;
;; Arrays are given by their addresses. Cells have 64 bits, and row numbers 32.
(module
  (memory (export "memory") 1)

  ;; Adds $nanos to each cell, after limiting it to the range in which that cannot overflow.
  (func (export "shift") (param $cell i32) (param $end i32) (param $nanos i64)
    (param $least i64) (param $most i64) (local $time i64)
    (block $done (loop $next
      (br_if $done (i32.ge_u (local.get $cell) (local.get $end)))
      (local.set $time (i64.load (local.get $cell)))
      (if (i64.lt_s (local.get $time) (local.get $least)) (then (local.set $time (local.get $least))))
      (if (i64.gt_s (local.get $time) (local.get $most)) (then (local.set $time (local.get $most))))
      (i64.store (local.get $cell) (i64.add (local.get $time) (local.get $nanos)))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (br $next))))

  ;; For each of the ascending cells $row to $last at address 0, finds the first of the ascending
  ;; $times from $at to $end that is not smaller. A branch on the comparison would be unpredictable.
  (func (export "search") (param $row i32) (param $last i32)
    (param $times i32) (param $at i32) (param $end i32) (param $found i32) (local $isLess i32)
    (block $done (loop $next
      (br_if $done (i32.ge_u (local.get $row) (local.get $last)))
      (local.set $isLess (i32.and
        (i32.lt_u (local.get $at) (local.get $end))
        (i64.lt_s
          (i64.load (i32.add (local.get $times) (i32.shl (local.get $at) (i32.const 3))))
          (i64.load (i32.shl (local.get $row) (i32.const 3))))))
      (i32.store (i32.add (local.get $found) (i32.shl (local.get $row) (i32.const 2))) (local.get $at))
      (local.set $at (i32.add (local.get $at) (local.get $isLess)))
      (local.set $row (i32.sub (i32.add (local.get $row) (i32.const 1)) (local.get $isLess)))
      (br $next))))

  ;; Copies the cells of the rows. That of row -1 is at address 0. Returns the OR of all row numbers.
  (func (export "gather") (param $rows i32) (param $end i32) (param $to i32) (result i32)
    (local $row i32) (local $all i32)
    (block $done (loop $next
      (br_if $done (i32.ge_u (local.get $rows) (local.get $end)))
      (local.set $all (i32.or (local.get $all) (local.tee $row (i32.load (local.get $rows)))))
      (i64.store (local.get $to)
        (i64.load (i32.shl (i32.add (local.get $row) (i32.const 1)) (i32.const 3))))
      (local.set $rows (i32.add (local.get $rows) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 8)))
      (br $next)))
    (local.get $all))

  ;; Replaces the cells at address 8 with the running totals of their low halves, and writes those
  ;; of their high halves $apart bytes further. The totals before the first row are at address 0.
  (func (export "accumulate") (param $apart i32) (local $cell i32) (local $low i64) (local $high i64)
    (i64.store (i32.const 0) (i64.const 0))
    (loop $next
      (local.set $low (i64.add (local.get $low) (i64.load32_u (local.get $cell))))
      (local.set $high (i64.add (local.get $high) (i64.load32_s offset=4 (local.get $cell))))
      (i64.store (local.get $cell) (local.get $low))
      (i64.store (i32.add (local.get $cell) (local.get $apart)) (local.get $high))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $cell) (local.get $apart)))))

  ;; Subtracts such totals at the start of each frame from those at its end. Returns 0 at the first
  ;; difference that does not fit a cell.
  (func (export "sumFrames") (param $apart i32) (param $from i32) (param $until i32)
    (param $to i32) (param $end i32) (result i32)
    (local $first i32) (local $last i32) (local $low i64) (local $high i64)
    (block $done (loop $next
      (br_if $done (i32.ge_u (local.get $to) (local.get $end)))
      (local.set $first (i32.shl (i32.load (local.get $from)) (i32.const 3)))
      (local.set $last (i32.shl (i32.load (local.get $until)) (i32.const 3)))
      (local.set $low (i64.sub (i64.load (local.get $last)) (i64.load (local.get $first))))
      (local.set $high (i64.add (i64.shr_u (local.get $low) (i64.const 32)) (i64.sub
        (i64.load (i32.add (local.get $last) (local.get $apart)))
        (i64.load (i32.add (local.get $first) (local.get $apart))))))
      (if (i64.ne (local.get $high) (i64.extend32_s (local.get $high))) (then (return (i32.const 0))))
      (i64.store32 (local.get $to) (local.get $low))
      (i64.store32 offset=4 (local.get $to) (local.get $high))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (local.set $until (i32.add (local.get $until) (i32.const 4)))
      (local.set $to (i32.add (local.get $to) (i32.const 8)))
      (br $next)))
    (i32.const 1)))
