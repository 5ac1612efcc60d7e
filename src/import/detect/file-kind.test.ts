import { expect, test } from 'vitest';
import { otherFile, textKind } from './file-kind.ts';

test.each(['<table border="1" class="x">', '\uFEFF\r\n<!DOCTYPE html>', '<?xml version="1.0"?>'])(
  '%j is not a text table, regardless of its file name',
  (begin) => {
    expect(otherFile(Buffer.from(begin))).toMatch(/^HTML or XML/);
  },
);

test('images and other binary formats are identified by name', () => {
  expect(otherFile(Buffer.from('\x89PNG\r\n', 'latin1'))).toBe('a picture');
  expect(otherFile(Buffer.from('\x80\x04\x95abc', 'latin1'))).toMatch(/^a pickle of Python/);
});

test('column names may be in angle brackets', () => {
  expect(otherFile(Buffer.from('<DATE>,<TIME>,<OPEN>'))).toBeUndefined();
});

test('nested arrays are detected as JSON, whose reader reports what is missing', () => {
  expect(textKind('a.txt', Buffer.from('[["time","a"],["2026-12-18",1]]'))).toBe('json');
});
