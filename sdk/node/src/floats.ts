/** Tells whether a schema's floats may round a value. It knows fields only by their names, and errs towards yes. */

/** A float keeps six digits, unless the number is tiny. */
const LONG_NUMBER = /[\d.]{8}|\de-/i;
const WHOLE_VALUE = "";
const [JSON_SCHEMA, PROTOBUF] = [2, 3];

export type Schema = { type: number; text: string; references: { subject: string; version: number }[] };
type Avro = string | undefined | Avro[] | { type: Avro; items?: Avro; values?: Avro; fields: AvroField[] };
type AvroField = { name: string; aliases?: string[]; type: Avro };
type Field = { name: string; isFloat: boolean };

/** Protobuf takes theRatio for the_ratio. */
const fold = (name: string) => name.replaceAll("_", "").toLowerCase();

/** The floats of a schema and of those that it references. */
export class Floats {
  readonly #floats: Map<string, Field[]>;
  readonly #others: Map<string, Field[]>;
  readonly #keepsAll: boolean;

  constructor(schemas: Schema[]) {
    const fields = schemas.flatMap(fieldsOf);
    this.#floats = Map.groupBy(fields.filter(({ isFloat }) => isFloat), ({ name }) => fold(name));
    this.#others = Map.groupBy(fields.filter(({ isFloat }) => !isFloat), ({ name }) => fold(name));
    this.#keepsAll = schemas[0].type === JSON_SCHEMA;
  }

  mayRound(text: string): boolean {
    return mayRound(text, this.#floats);
  }

  /** Whether the earlier version may round a number in a field that has another type here. */
  mayWiden(earlier: Floats, text: string): boolean {
    const widened = earlier.#floats.keys().filter((name) => {
      const maps = [this.#floats, this.#others, earlier.#floats, earlier.#others];
      const [floats, others, floatsBefore, othersBefore] = maps.map((fields) => fields.get(name)?.length ?? 0);
      return others > othersBefore || (others > 0 && floats < floatsBefore);
    });
    return mayRound(text, this.#keepsAll ? earlier.#floats : new Set(widened));
  }
}

function mayRound(text: string, floats: ReadonlySetLike<string>): boolean {
  return floats.size > 0 && LONG_NUMBER.test(text) && rounds(JSON.parse(text), floats, floats.has(WHOLE_VALUE));
}

function rounds(value: unknown, floats: ReadonlySetLike<string>, inFloat: boolean): boolean {
  // Protobuf also takes a number in a string.
  if (typeof value !== "object" || value === null) return inFloat && !fits(Number(value));
  return Object.entries(value).some(([name, each]) => rounds(each, floats, inFloat || floats.has(fold(name))));
}

/** Whether the nearest float is the number, or prints as it. The broker refuses an integer that it would change. */
function fits(number: number): boolean {
  const stored = Math.fround(number);
  if (number === stored || !(number % 1)) return true;
  const printed = [6, 7, 8, 9].map((digits) => Number(stored.toPrecision(digits)));
  return number === printed.find((each) => Math.fround(each) === stored);
}

/** A name whose type is unclear is listed both as a float's and as another's. */
function fieldsOf({ type, text }: Schema): Field[] {
  if (type === PROTOBUF) {
    return text.toLowerCase().split(";").filter((each) => each.includes("=")).flatMap((statement) => {
      const kinds = statement.includes("float") ? [true, ...(statement.includes("double") ? [false] : [])] : [false];
      const names = statement.match(/(?<=")[^"]+(?=")|\w+/g) ?? [];
      return kinds.flatMap((isFloat) => names.map((name) => ({ name, isFloat })));
    });
  }
  try {
    return type === JSON_SCHEMA ? [] : avroFields(JSON.parse(text), [WHOLE_VALUE]);
  } catch {
    return avroFields(text.match(/float|double/g) ?? [], [WHOLE_VALUE]); // Avro allows comments.
  }
}

function avroFields(type: Avro, names: string[]): Field[] {
  if (!type || type === "null" || type === "array" || type === "map") return [];
  if (typeof type === "string") return names.map((name) => ({ name, isFloat: type === "float" }));
  if (Array.isArray(type)) return type.flatMap((branch) => avroFields(branch, names));
  if (type.type !== "record" && type.type !== "error") return avroFields([type.type, type.items, type.values], names);
  return type.fields.flatMap(({ name, aliases = [], type }) => avroFields(type, [name, ...aliases]));
}
