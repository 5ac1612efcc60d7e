;; The substring search of page-sweep.ts. `npm run wasm` compiles this file.
(module
  (memory (export "memory") 1 1)

  ;; Returns the first address from $at on that has the $length bytes at address 0, which are at
  ;; most 16. It returns at least $end if there is none before that. It compares the first and the
  ;; last byte at 16 addresses at once, and the others only where both match.
  (func (export "find") (param $at i32) (param $end i32) (param $length i32) (result i32)
    (local $first v128) (local $last v128) (local $hits i32) (local $hit i32) (local $tail i32)
    (local.set $tail (i32.sub (local.get $length) (i32.const 1)))
    (local.set $first (v128.load8_splat (i32.const 0)))
    (local.set $last (v128.load8_splat (local.get $tail)))
    (loop $next
      (local.set $hits (i8x16.bitmask (v128.and
        (i8x16.eq (local.get $first) (v128.load (local.get $at)))
        (i8x16.eq (local.get $last) (v128.load (i32.add (local.get $at) (local.get $tail)))))))
      (if (local.get $hits) (then
        (loop $candidate
          (local.set $hit (i32.add (local.get $at) (i32.ctz (local.get $hits))))
          (if (i32.ge_u
                (i32.ctz (i8x16.bitmask
                  (i8x16.ne (v128.load (i32.const 0)) (v128.load (local.get $hit)))))
                (local.get $length))
            (then (return (local.get $hit))))
          (br_if $candidate
            (local.tee $hits (i32.and (local.get $hits) (i32.sub (local.get $hits) (i32.const 1))))))))
      (local.set $at (i32.add (local.get $at) (i32.const 16)))
      (br_if $next (i32.lt_u (local.get $at) (local.get $end))))
    (local.get $at)))
