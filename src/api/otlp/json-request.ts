/**
 * Converts an OTLP metrics request from JSON to protobuf, so that one reader serves both encodings.
 * It builds no tree of the JSON, and yields to the event loop between slices of it.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import {
  BODY_BYTES_PER_TURN,
  OTLP_BODY_BYTES_MAX,
  OTLP_JSON_DEPTH_MAX,
} from '../../base/limits/requests.ts';
import { type JsonBuilder, JsonReader } from '../../base/text/json-reader.ts';
import { ProtobufWriter } from '../../codecs/protobuf/api.ts';
import { nextTurn } from '../../host/timers.ts';
import { decodeUtf8, serializationError } from '../../http/json.ts';
import { EXPECTED, type Scalar, writeScalar } from './json-scalars.ts';
import { isMessage, type JsonField, type JsonMessage, MESSAGES } from './json-schema.ts';

/** Each step is a pause. */
type Pauses = Generator<void, void>;

const OTHER_SIGNAL = /^resource_?(spans|logs|profiles)$/i;

/** Arrays and objects are stepped through, so the reader builds only scalars. */
const SCALARS: JsonBuilder<Scalar> = {
  depthMax: OTLP_JSON_DEPTH_MAX,
  scalar: (value) => value,
  number: (digits) => ({ digits }),
  array: () => null,
  object: () => null,
  invalid: (_, at) => serializationError(`The request is not valid JSON at character ${at}.`),
  tooDeep: () =>
    serializationError(`The request is nested deeper than ${OTLP_JSON_DEPTH_MAX} levels.`),
};

/** Throws SerializationException, ValidationException or RequestEntityTooLargeException. */
export async function protobufFromJson(body: Uint8Array): Promise<Buffer> {
  const request = new ProtobufWriter();
  for (const _ of new Converter(decodeUtf8(body)).convert(request)) await nextTurn();
  return request.written;
}

class Converter {
  readonly #json: JsonReader<Scalar>;
  /** The writer of the open message at each depth. */
  readonly #writers: ProtobufWriter[] = [];
  #pausedAt = 0;

  constructor(text: string) {
    this.#json = new JsonReader(text, SCALARS);
  }

  *convert(request: ProtobufWriter): Pauses {
    if (this.#json.peek() !== '{') throw serializationError('The request is not a JSON object.');
    yield* this.#message(MESSAGES.Request, request, 1);
    this.#json.end();
  }

  *#message(message: JsonMessage, writer: ProtobufWriter, depth: number): Pauses {
    const json = this.#json;
    for (const name of json.members(depth)) {
      if (this.#isSliceOver()) yield;
      if (depth === 1 && OTHER_SIGNAL.test(name)) {
        throw validation(`The request has ${name}, but only metrics are supported.`);
      }
      const field = message.get(name);
      // A field that is null is the same as one that is absent.
      if (field === undefined || json.peek() === 'n') yield* this.#skip(depth + 1);
      else if (!field.isRepeated) yield* this.#value(name, field, writer, depth + 1);
      else {
        if (json.peek() !== '[') throw this.#mismatch(name, 'an array');
        for (const _ of json.items(depth + 1)) {
          if (this.#isSliceOver()) yield;
          yield* this.#value(name, field, writer, depth + 2);
        }
      }
    }
  }

  *#value(
    name: string,
    { number, type }: JsonField,
    writer: ProtobufWriter,
    depth: number,
  ): Pauses {
    const first = this.#json.peek();
    if (isMessage(type)) {
      if (first !== '{') throw this.#mismatch(name, 'an object');
      const inner = this.#writers[depth] ?? new ProtobufWriter();
      this.#writers[depth] = inner;
      inner.clear();
      yield* this.#message(MESSAGES[type], inner, depth);
      writer.bytes(number, inner.written);
    } else {
      const isScalar = first !== '{' && first !== '[';
      if (!isScalar || !writeScalar(writer, number, type, this.#json.value(depth))) {
        throw this.#mismatch(name, EXPECTED[type]);
      }
    }
    // A small number takes more space as protobuf than as JSON.
    if (writer.length > OTLP_BODY_BYTES_MAX) {
      const message = `The request is larger than ${OTLP_BODY_BYTES_MAX} bytes as protobuf.`;
      throw new ServiceError('RequestEntityTooLargeException', message);
    }
  }

  *#skip(depth: number): Pauses {
    const json = this.#json;
    const first = json.peek();
    if (first !== '{' && first !== '[') {
      json.value(depth);
      return;
    }
    for (const _ of first === '{' ? json.members(depth) : json.items(depth)) {
      if (this.#isSliceOver()) yield;
      yield* this.#skip(depth + 1);
    }
  }

  #isSliceOver(): boolean {
    const { position } = this.#json;
    if (position - this.#pausedAt < BODY_BYTES_PER_TURN) return false;
    this.#pausedAt = position;
    return true;
  }

  #mismatch(name: string, expected: string): Error {
    const { position } = this.#json;
    return serializationError(`The value of ${name} at character ${position} must be ${expected}.`);
  }
}
