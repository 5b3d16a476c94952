// Decodes protobuf to its text format, with or without a schema. The limits bound the work for any input.

/** @typedef {{number: number, wire: number, integer: bigint, data: Uint8Array}} Field */
/** @typedef {{name: string, type: number, typeName: string}} FieldType */
/** @typedef {{messages: Map<string, Map<number, FieldType>>, enums: Map<string, Map<number, string>>}} Schema */

const VALUES_MAX = 20_000;
const DESCRIPTOR_VALUES_MAX = 500_000;
const DEPTH_MAX = 32;
const SHOWN_BYTES_MAX = 64;
const NO_BYTES = new Uint8Array();
const [VARINT, FIXED64, DELIMITED, FIXED32] = [0, 1, 2, 5];
// The numbers of FieldDescriptorProto.Type.
const [DOUBLE, FLOAT, INT64, INT32, BOOL, STRING, MESSAGE, BYTES, ENUM] = [1, 2, 3, 5, 8, 9, 11, 12, 14];
const [UFIXED64, UFIXED32, SFIXED32, SFIXED64, SINT32, SINT64] = [6, 7, 15, 16, 17, 18];

class Malformed extends Error {}

class Reader {
  position = 0;

  /** @param {Uint8Array} data @param {{left: number}} budget the values that may still be read, shared with nested readers */
  constructor(data, budget) {
    this.data = data;
    this.budget = budget;
  }

  get atEnd() {
    return this.position === this.data.length;
  }

  varint() {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const [byte] = this.take(1);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw new Malformed(`the varint before byte ${this.position} is too long`);
  }

  /** @param {number} length */
  take(length) {
    if (length > this.data.length - this.position) throw new Malformed(`it ends within the value at byte ${this.position}`);
    return this.data.subarray(this.position, (this.position += length));
  }

  /** @param {number} number @param {number} wire @returns {Field} */
  value(number, wire) {
    if (--this.budget.left < 0) throw new Error("it has too many fields to show");
    if (wire === VARINT) return { number, wire, integer: this.varint(), data: NO_BYTES };
    if (wire === DELIMITED) return { number, wire, integer: 0n, data: this.take(Number(this.varint())) };
    if (wire !== FIXED32 && wire !== FIXED64) throw new Malformed(`wire type ${wire} before byte ${this.position} is not supported`);
    const data = this.take(wire === FIXED32 ? 4 : 8);
    return { number, wire, integer: data.reduceRight((sum, byte) => (sum << 8n) | BigInt(byte), 0n), data };
  }

  fields() {
    const fields = [];
    while (!this.atEnd) {
      const tag = Number(this.varint());
      if (tag < 8 || tag >= 2 ** 32) throw new Malformed(`the tag before byte ${this.position} is invalid`);
      fields.push(this.value(tag >>> 3, tag & 7));
    }
    return fields;
  }
}

/** The bytes as a string, if they are UTF-8 without control characters other than white space. @param {Uint8Array} data */
export function printable(data) {
  if (data.some((byte) => byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d)) return undefined;
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(data);
  } catch {
    return undefined;
  }
}

/**
 * Throws if the bytes are malformed or exceed a limit.
 * @param {Uint8Array} data
 * @param {Schema} [schema] without one, fields are shown by number
 * @param {string} [type] the message's full name in the schema
 */
export function protobufText(data, schema, type = "") {
  const budget = { left: VALUES_MAX };

  /** @param {Uint8Array} bytes @param {string} typeName @param {number} depth @returns {string} */
  function message(bytes, typeName, depth) {
    const lines = new Reader(bytes, budget).fields().map((field) => {
      const known = schema?.messages.get(typeName)?.get(field.number);
      const text = known && named(field, known, depth);
      return "  ".repeat(depth) + (known && text ? known.name + text : field.number + guessed(field, depth));
    });
    return lines.join("\n");
  }

  /** @param {Uint8Array} bytes @param {string} typeName @param {number} depth */
  function nested(bytes, typeName, depth) {
    if (depth >= DEPTH_MAX) return `: ${shortHex(bytes)} # nested too deeply`;
    return bytes.length ? ` {\n${message(bytes, typeName, depth + 1)}\n${"  ".repeat(depth)}}` : " {}";
  }

  /** @param {Field} field @param {number} depth */
  function guessed({ wire, integer, data: bytes }, depth) {
    if (wire === VARINT) return `: ${BigInt.asIntN(64, integer)}`;
    if (wire !== DELIMITED) return `: 0x${integer.toString(16).padStart(bytes.length * 2, "0")}`;
    const text = printable(bytes);
    if (text === undefined || text.startsWith("\n")) {
      try {
        return nested(bytes, "", depth);
      } catch (error) {
        if (!(error instanceof Malformed)) throw error;
      }
    }
    return `: ${text === undefined ? shortHex(bytes) : JSON.stringify(text)}`;
  }

  /** Undefined if the wire type contradicts the schema. @param {Field} field @param {FieldType} known @param {number} depth */
  function named(field, known, depth) {
    const wire = wireType(known.type);
    if (field.wire === DELIMITED && wire !== DELIMITED) {
      const packed = [];
      for (const reader = new Reader(field.data, budget); !reader.atEnd; ) packed.push(scalar(reader.value(0, wire), known, schema));
      return `: [${packed.join(", ")}]`;
    }
    if (field.wire !== wire) return undefined;
    return known.type === MESSAGE ? nested(field.data, known.typeName, depth) : `: ${scalar(field, known, schema)}`;
  }

  return message(withoutRegistryHeader(data), type, 0);
}

/** Confluent's serializers write a zero byte, a schema id and a list of message indexes first. @param {Uint8Array} data */
function withoutRegistryHeader(data) {
  if (data[0] !== 0 || data.length < 7) return data;
  if (data.subarray(1, 5).every((byte) => byte === 0)) return data; // ids start at 1; this is a small integer
  const reader = new Reader(data.subarray(5), { left: DEPTH_MAX });
  for (let indexes = reader.varint() >> 1n; indexes > 0n; indexes--) reader.value(0, VARINT);
  return reader.data.subarray(reader.position);
}

/** @param {number} type */
function wireType(type) {
  if ([DOUBLE, UFIXED64, SFIXED64].includes(type)) return FIXED64;
  if ([FLOAT, UFIXED32, SFIXED32].includes(type)) return FIXED32;
  return [STRING, MESSAGE, BYTES].includes(type) ? DELIMITED : VARINT;
}

/** @param {Field} field @param {FieldType} known @param {Schema | undefined} schema */
function scalar({ integer, data }, { type, typeName }, schema) {
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  if (type === DOUBLE) return view.getFloat64(0, true);
  if (type === FLOAT) return Number(view.getFloat32(0, true).toPrecision(7));
  if (type === STRING) return JSON.stringify(new TextDecoder().decode(data));
  if (type === BYTES) return shortHex(data);
  if (type === BOOL) return integer !== 0n;
  if (type === ENUM) return schema?.enums.get(typeName)?.get(Number(BigInt.asIntN(32, integer))) ?? BigInt.asIntN(32, integer);
  if (type === SINT32 || type === SINT64) return (integer >> 1n) ^ -(integer & 1n);
  if (type === INT32 || type === SFIXED32) return BigInt.asIntN(32, integer);
  return type === INT64 || type === SFIXED64 ? BigInt.asIntN(64, integer) : integer;
}

/** @param {Uint8Array} data */
function shortHex(data) {
  const hex = Array.from(data.subarray(0, SHOWN_BYTES_MAX), (byte) => byte.toString(16).padStart(2, "0")).join("");
  return `<${hex}${data.length > SHOWN_BYTES_MAX ? `… ${data.length} bytes` : ""}>`;
}

/** Reads a FileDescriptorSet; the field numbers are those of descriptor.proto. @param {Uint8Array} data @returns {Schema} */
export function parseDescriptorSet(data) {
  const budget = { left: DESCRIPTOR_VALUES_MAX };
  /** @type {Schema} */
  const schema = { messages: new Map(), enums: new Map() };
  /** @param {Field[]} fields @param {number} number */
  const children = (fields, number) =>
    fields.filter((field) => field.number === number).map((field) => new Reader(field.data, budget).fields());
  /** @param {Field[]} fields @param {number} number */
  const string = (fields, number) => new TextDecoder().decode(fields.find((field) => field.number === number)?.data);
  /** @param {Field[]} fields @param {number} number */
  const integer = (fields, number) => Number(BigInt.asIntN(32, fields.find((field) => field.number === number)?.integer ?? 0n));

  /** @param {string} prefix @param {Field[][]} messages @param {Field[][]} enums @param {number} depth */
  function addScope(prefix, messages, enums, depth) {
    if (depth > DEPTH_MAX) throw new Error(`its types are nested more than ${DEPTH_MAX} deep`);
    for (const type of enums) {
      schema.enums.set(prefix + string(type, 1), new Map(children(type, 2).map((value) => [integer(value, 2), string(value, 1)])));
    }
    for (const type of messages) {
      const name = prefix + string(type, 1);
      const fields = new Map();
      for (const field of children(type, 2)) {
        fields.set(integer(field, 3), { name: string(field, 1), type: integer(field, 5), typeName: string(field, 6).slice(1) });
      }
      schema.messages.set(name, fields);
      addScope(`${name}.`, children(type, 3), children(type, 4), depth + 1);
    }
  }

  for (const file of children(new Reader(data, budget).fields(), 1)) {
    addScope(string(file, 2) && `${string(file, 2)}.`, children(file, 4), children(file, 5), 0);
  }
  if (!schema.messages.size) throw new Error("it defines no message");
  return schema;
}
