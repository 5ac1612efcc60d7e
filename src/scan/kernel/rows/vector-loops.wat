;; The loops of vector-loops.ts. `npm run wasm` compiles this file.
;;
;; Ranges are given by addresses, end before $end, and are never empty.
(module
  (memory (export "memory") 1 1)

  ;; Keeps those of the 32-bit row numbers whose 64-bit cell is from $first to $last, or the others
  ;; if $flip is 1. Returns the new end of the row numbers.
  (func (export "selectBetween")
    (param $cells i32) (param $first i64) (param $last i64) (param $flip i32)
    (param $from i32) (param $end i32) (result i32)
    (local $to i32) (local $row i32) (local $span i64)
    (local.set $to (local.get $from))
    (local.set $span (i64.sub (local.get $last) (local.get $first)))
    (loop $next
      (i32.store (local.get $to) (local.tee $row (i32.load (local.get $from))))
      (local.set $to (i32.add (local.get $to) (i32.shl
        (i32.xor (local.get $flip) (i64.le_u
          (i64.sub
            (i64.load (i32.add (local.get $cells) (i32.shl (local.get $row) (i32.const 3))))
            (local.get $first))
          (local.get $span)))
        (i32.const 2))))
      (local.set $from (i32.add (local.get $from) (i32.const 4)))
      (br_if $next (i32.lt_u (local.get $from) (local.get $end))))
    (local.get $to))

  ;; Rounds 64-bit cells down to multiples of $size. It divides only if a cell is neither in the bin
  ;; of the previous cell nor in the bin after it.
  (func (export "floorTo") (param $size i64) (param $cell i32) (param $end i32)
    (local $start i64) (local $time i64) (local $rest i64)
    (loop $next
      (local.set $time (i64.load (local.get $cell)))
      (if (i64.ge_u (i64.sub (local.get $time) (local.get $start)) (local.get $size)) (then
        (local.set $start (i64.add (local.get $start) (local.get $size)))
        (if (i64.ge_u (i64.sub (local.get $time) (local.get $start)) (local.get $size)) (then
          (local.set $rest (i64.rem_s (local.get $time) (local.get $size)))
          (if (i64.lt_s (local.get $rest) (i64.const 0))
            (then (local.set $rest (i64.add (local.get $rest) (local.get $size)))))
          (local.set $start (i64.sub (local.get $time) (local.get $rest)))))))
      (i64.store (local.get $cell) (local.get $start))
      (local.set $cell (i32.add (local.get $cell) (i32.const 8)))
      (br_if $next (i32.lt_u (local.get $cell) (local.get $end)))))

  ;; These set bit i of the marks if cell i differs from cell i + 1, for cells of 1, 4 and 8 bytes.
  (func (export "markChanges1") (param $cell i32) (param $mark i32) (param $end i32)
    (loop $next
      (i32.store16 (local.get $mark)
        (i8x16.bitmask (i8x16.ne
          (v128.load offset=0 (local.get $cell)) (v128.load offset=1 (local.get $cell))))
        (i32.or (i32.load16_u (local.get $mark))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 16)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 2)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end)))))

  (func (export "markChanges4") (param $cell i32) (param $mark i32) (param $end i32)
    (loop $next
      (i32.store8 (local.get $mark)
        (i32x4.bitmask (i32x4.ne
          (v128.load offset=0 (local.get $cell)) (v128.load offset=4 (local.get $cell))))
        (i32.or (i32.shl (i32x4.bitmask (i32x4.ne
          (v128.load offset=16 (local.get $cell)) (v128.load offset=20 (local.get $cell)))) (i32.const 4)))
        (i32.or (i32.load8_u (local.get $mark))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 32)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end)))))

  (func (export "markChanges8") (param $cell i32) (param $mark i32) (param $end i32)
    (loop $next
      (i32.store8 (local.get $mark)
        (i64x2.bitmask (i64x2.ne
          (v128.load offset=0 (local.get $cell)) (v128.load offset=8 (local.get $cell))))
        (i32.or (i32.shl (i64x2.bitmask (i64x2.ne
          (v128.load offset=16 (local.get $cell)) (v128.load offset=24 (local.get $cell)))) (i32.const 2)))
        (i32.or (i32.shl (i64x2.bitmask (i64x2.ne
          (v128.load offset=32 (local.get $cell)) (v128.load offset=40 (local.get $cell)))) (i32.const 4)))
        (i32.or (i32.shl (i64x2.bitmask (i64x2.ne
          (v128.load offset=48 (local.get $cell)) (v128.load offset=56 (local.get $cell)))) (i32.const 6)))
        (i32.or (i32.load8_u (local.get $mark))))
      (local.set $cell (i32.add (local.get $cell) (i32.const 64)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 1)))
      (br_if $next (i32.lt_u (local.get $mark) (local.get $end)))))

  ;; Writes $first + i + 1 for each bit i that is set in the 32-bit words of the marks, and stops
  ;; early once it has passed $limit. Returns the end of what it has written.
  (func (export "listMarks")
    (param $mark i32) (param $end i32) (param $first i32) (param $to i32) (param $limit i32)
    (result i32)
    (local $word i32)
    (loop $next
      (if (local.tee $word (i32.load (local.get $mark))) (then
        (loop $bit
          (i32.store (local.get $to)
            (i32.add (i32.add (local.get $first) (i32.const 1)) (i32.ctz (local.get $word))))
          (local.set $to (i32.add (local.get $to) (i32.const 4)))
          (br_if $bit
            (local.tee $word (i32.and (local.get $word) (i32.sub (local.get $word) (i32.const 1))))))))
      (local.set $first (i32.add (local.get $first) (i32.const 32)))
      (local.set $mark (i32.add (local.get $mark) (i32.const 4)))
      (br_if $next (i32.and
        (i32.lt_u (local.get $mark) (local.get $end))
        (i32.le_u (local.get $to) (local.get $limit)))))
    (local.get $to)))
