import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { plainRequest, print, request, told } from '../../../../test/support/inputs/requests.ts';
import { ServiceError } from '../../../base/errors.ts';
import { DecodedWrite } from './decoded-write.ts';
import { WriteRecordsDecoder } from './decoder.ts';
import { FastReader } from './fast-reader.ts';
import { readGeneral } from './general-reader.ts';

function general(json: string): DecodedWrite {
  const decoded = new DecodedWrite();
  readGeneral(Buffer.from(json), decoded);
  return decoded;
}

describe('WriteRecordsDecoder', () => {
  const decoder = new WriteRecordsDecoder();
  const fast = new FastReader();

  test('reads a request the same however it is spelled', async () => {
    await fc.assert(
      fc.property(request, fc.iterator(fc.nat(), { minLength: Infinity }), (json, stream) => {
        const draw = (n: number) => (stream.next().value as number) % n;
        const plain = print(json, { draw, odd: false });
        const expected = told(general(plain));
        const odd = print(json, { draw, odd: true });
        for (const spelling of [plain, plain, plain, odd, odd, odd]) {
          const decoded = decoder.decode(Buffer.from(spelling));
          expect(told(decoded)).toEqual(expected);
        }
      }),
      { numRuns: scaled(1000) },
    );
  });

  test('never takes fast what the general reader would not take, or otherwise', async () => {
    let taken = 0;
    const damage = fc.tuple(fc.nat(), fc.constantFrom(...'"\\{}[]:,10 eE-.nxé\n\u0000'));
    await fc.assert(
      fc.property(plainRequest, fc.array(damage, { maxLength: 2 }), (json, damages) => {
        let text = print(json, { draw: () => 0, odd: false });
        // A spelling is remembered the second time, and compared with the third time.
        for (let i = 0; i < 3; i++) fast.read(Buffer.from(text), new DecodedWrite());
        for (const [at, char] of damages) {
          const place = at % text.length;
          text = text.slice(0, place) + char + text.slice(place + (at % 2));
        }
        const decoded = new DecodedWrite();
        if (!fast.read(Buffer.from(text), decoded)) return;
        taken++;
        expect(told(decoded)).toEqual(told(general(text)));
      }),
      { numRuns: scaled(3000) },
    );
    expect(taken).toBeGreaterThan(scaled(500));
  });

  test('reads the requests of SDKs fast', () => {
    const plain = {
      DatabaseName: 'iot',
      TableName: 'sensors',
      Records: Array.from({ length: 100 }, (_, i) => ({
        Dimensions: [{ Name: 'host', Value: `h${i % 3}` }],
        MeasureName: 'cpu',
        MeasureValueType: 'MULTI',
        MeasureValues: [{ Name: 'a', Value: `${i}.5`, Type: 'DOUBLE' }],
        Time: `170000000000${i}`,
        TimeUnit: 'MILLISECONDS',
        Version: 1700000000000 + i,
      })),
      CommonAttributes: { Dimensions: [{ Name: 'x', Value: 'y', DimensionValueType: 'VARCHAR' }] },
    };
    for (const spelling of [JSON.stringify(plain), JSON.stringify(plain, undefined, 1)]) {
      const decoded = new DecodedWrite();
      expect(fast.read(Buffer.from(spelling), decoded)).toBe(true);
      expect(told(decoded)).toEqual(told(general(spelling)));
      expect(decoded.dimensions[0]).toBe(decoded.dimensions[99]);
      expect(decoded.measures[0]).toBe(decoded.measures[99]);
    }
  });

  test('reads records of several forms in turn, and values that are spelled in other ways', () => {
    const values = ['1', '-0.5', '12345678901234567', '1e3', '0.30000000000000004', '-0', '7.'];
    const record = (i: number) => ({
      Dimensions: [{ Name: 'host', Value: `h${i % 7}` }],
      ...(i % 3 === 0
        ? { MeasureName: 'load', MeasureValue: values[i % 7], Version: i + 1 }
        : {
            MeasureName: i % 3 === 1 ? 'cpu' : 'disk',
            MeasureValueType: 'MULTI',
            MeasureValues: [
              { Name: 'a', Value: values[i % 7], Type: 'DOUBLE' },
              { Name: 'b', Value: `${i}`, Type: i % 3 === 1 ? 'BIGINT' : 'VARCHAR' },
              { Name: 'c', Value: values[(i + 3) % 7], Type: 'DOUBLE' },
            ],
          }),
      Time: `${1_700_000_000_000 + i}`,
    });
    for (let request = 0; request < 4; request++) {
      const Records = Array.from({ length: 100 }, (_, i) => record(i + request));
      const spelling = JSON.stringify({ DatabaseName: 'd', TableName: 't', Records });
      const decoded = new DecodedWrite();
      expect(fast.read(Buffer.from(spelling), decoded)).toBe(true);
      expect(told(decoded)).toEqual(told(general(spelling)));
    }
  });

  test('finds a set of dimensions again whose text has brackets', () => {
    const body = (value: string) =>
      Buffer.from(
        `{"DatabaseName":"d","TableName":"t","Records":[{"Dimensions":` +
          `[{"Name":"a","Value":"${value}"}]}]}`,
      );
    const first = new DecodedWrite();
    const second = new DecodedWrite();
    expect(fast.read(body('x]'), first)).toBe(true);
    expect(fast.read(body('x'), second)).toBe(true);
    expect(fast.read(body('x]'), second)).toBe(true);
    expect(second.dimensions[0]).toBe(first.dimensions[0]);
  });
});

describe('WriteRecordsDecoder, refusals', () => {
  const decoder = new WriteRecordsDecoder();
  const refusal = (body: Uint8Array | string): string => {
    try {
      decoder.decode(Buffer.from(body));
    } catch (error) {
      if (error instanceof ServiceError) return `${error.name}: ${error.message}`;
      throw error;
    }
    return 'taken';
  };
  const of = (changes: object, record: object = {}) =>
    refusal(
      JSON.stringify({ DatabaseName: 'd', TableName: 't', Records: [{}, record], ...changes }),
    );
  const clause = (value: string, path: string, rule: string) =>
    `Value ${value} at '${path}' failed to satisfy constraint: Member must ${rule}`;
  const one = (value: string, path: string, rule: string) =>
    `ValidationException: 1 validation error detected: ${clause(value, path, rule)}`;
  const dimensions = (dimension: object) => of({}, { Dimensions: [dimension] });
  const measures = (measure: object) =>
    of({}, { MeasureValues: [{ Name: 'n', Value: '1', Type: 'DOUBLE', ...measure }] });
  const types = 'satisfy enum value set: [DOUBLE, BIGINT, VARCHAR, BOOLEAN, TIMESTAMP, MULTI]';
  const units = 'satisfy enum value set: [MILLISECONDS, SECONDS, MICROSECONDS, NANOSECONDS]';

  test.each<[string, string, string]>([
    ['no database', of({ DatabaseName: undefined }), one('null', 'databaseName', 'not be null')],
    ['a null table', of({ TableName: null }), one('null', 'tableName', 'not be null')],
    ['no records', of({ Records: undefined }), one('null', 'records', 'not be null')],
    [
      'zero records',
      of({ Records: [] }),
      one("'[0 members]'", 'records', 'have length greater than or equal to 1'),
    ],
    [
      '101 records',
      of({ Records: new Array(101).fill({}) }),
      one("'[101 members]'", 'records', 'have length less than or equal to 100'),
    ],
    [
      'an empty measure name',
      of({}, { MeasureName: '' }),
      one("''", 'records.2.member.measureName', 'have length greater than or equal to 1'),
    ],
    [
      'an empty measure value',
      of({}, { MeasureValue: '' }),
      one("''", 'records.2.member.measureValue', 'have length greater than or equal to 1'),
    ],
    [
      'a long measure value',
      of({}, { MeasureValue: 'x'.repeat(2049) }),
      one(
        `'${'x'.repeat(256)}'`,
        'records.2.member.measureValue',
        'have length less than or equal to 2048',
      ),
    ],
    [
      'a long time',
      of({}, { Time: '1'.repeat(257) }),
      one(`'${'1'.repeat(256)}'`, 'records.2.member.time', 'have length less than or equal to 256'),
    ],
    [
      'an unknown type',
      of({}, { MeasureValueType: 'INT' }),
      one("'INT'", 'records.2.member.measureValueType', types),
    ],
    [
      'an unknown unit',
      of({ CommonAttributes: { TimeUnit: 'S' } }),
      one("'S'", 'commonAttributes.timeUnit', units),
    ],
    [
      'a dimension type other than VARCHAR',
      dimensions({ Name: 'a', Value: 'b', DimensionValueType: 'X' }),
      one(
        "'X'",
        'records.2.member.dimensions.1.member.dimensionValueType',
        'satisfy enum value set: [VARCHAR]',
      ),
    ],
    [
      'a dimension without a value',
      dimensions({ Name: 'a' }),
      one('null', 'records.2.member.dimensions.1.member.value', 'not be null'),
    ],
    [
      'a dimension without a name and a name too short',
      of({}, { Dimensions: [{ Value: '' }, { Name: '', Value: '' }] }),
      'ValidationException: 2 validation errors detected: ' +
        `${clause('null', 'records.2.member.dimensions.1.member.name', 'not be null')}; ` +
        clause(
          "''",
          'records.2.member.dimensions.2.member.name',
          'have length greater than or equal to 1',
        ),
    ],
    [
      '129 dimensions',
      of({ CommonAttributes: { Dimensions: new Array(129).fill({ Name: 'a', Value: 'b' }) } }),
      one(
        "'[129 members]'",
        'commonAttributes.dimensions',
        'have length less than or equal to 128',
      ),
    ],
    [
      'a measure without a type',
      measures({ Type: undefined }),
      one('null', 'records.2.member.measureValues.1.member.type', 'not be null'),
    ],
    [
      'a measure of an unknown type',
      measures({ Type: 'double' }),
      one("'double'", 'records.2.member.measureValues.1.member.type', types),
    ],
    [
      'a measure with an empty value',
      measures({ Value: '' }),
      one(
        "''",
        'records.2.member.measureValues.1.member.value',
        'have length greater than or equal to 1',
      ),
    ],
  ])('refuses %s in the words of the framework', (_, told, expected) => {
    expect(told).toBe(expected);
  });

  test.each<[string, object]>([
    ['a number as measure value', { MeasureValue: 1 }],
    ['a number as time', { Time: 1 }],
    ['a text as version', { Version: '1' }],
    ['a fraction as version', { Version: 1.5 }],
    ['an object as dimensions', { Dimensions: {} }],
    ['a text as dimension', { Dimensions: ['a'] }],
    ['a boolean as dimension value', { Dimensions: [{ Name: 'a', Value: true }] }],
    ['a lone surrogate', { MeasureName: '\ud800' }],
    ['a lone surrogate in a dimension', { Dimensions: [{ Name: 'a', Value: '\udc00' }] }],
  ])('refuses %s as a serialization error', (_, record) => {
    expect(of({}, record)).toMatch(/^SerializationException: /);
  });

  test('refuses versions beyond 64 bits, broken JSON and broken UTF-8', () => {
    const record = (raw: string) =>
      refusal(`{"DatabaseName":"d","TableName":"t","Records":[{"Version":${raw}}]}`);
    expect(record('9223372036854775807')).toBe('taken');
    expect(record('9223372036854775808')).toMatch(/^SerializationException: /);
    for (const body of ['', '[]', 'null', '{', '{"DatabaseName":"d",}', '{"a":"\u0001"}']) {
      expect(refusal(body)).toMatch(/^SerializationException: /);
    }
    const broken = Buffer.from('{"DatabaseName":"d"}');
    broken[17] = 0xff;
    expect(refusal(broken)).toMatch(/^SerializationException: /);
  });
});
