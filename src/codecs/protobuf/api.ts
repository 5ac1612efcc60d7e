/** Reads and writes the wire format of Protocol Buffers. */
export {
  BYTES,
  FIXED64,
  malformed,
  ProtobufCursor,
  VARINT,
  VARINT_BYTES_MAX,
} from './protobuf-cursor.ts';
export { ProtobufWriter } from './protobuf-writer.ts';
