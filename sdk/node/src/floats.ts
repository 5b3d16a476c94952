/** Tells whether a schema's floats may round a value. It knows fields only by their names, and errs towards yes. */

/** A float keeps six digits, unless the number is tiny. */
const LONG_NUMBER = /[\d.]{8}|\de-/i;
const WHOLE_VALUE = "";
const [JSON_SCHEMA, PROTOBUF] = [2, 3];

export type Schema = { type: number; text: string; references: { subject: string; version: number }[] };
type Avro = string | undefined | Avro[] | { type: Avro; items?: Avro; values?: Avro; fields: AvroField[] };
type AvroField = { name: string; type: Avro };

/** Protobuf takes theRatio for the_ratio. */
const fold = (name: string) => name.replaceAll("_", "").toLowerCase();

/** The floats of a schema and of those that it references. */
export class Floats {
  readonly #fields: Set<string>;
  readonly #doubles: number;
  readonly #words: Set<string>;

  constructor(schemas: Schema[]) {
    this.#fields = new Set(schemas.flatMap(floatFields).map(fold));
    this.#doubles = schemas.reduce((sum, { text }) => sum + text.split("double").length - 1, 0);
    this.#words = new Set(schemas.flatMap(({ text }) => text.match(/\w+/g) ?? []).map(fold));
  }

  mayRound(text: string): boolean {
    if (this.#fields.size === 0 || !LONG_NUMBER.test(text)) return false;
    return this.#rounds(JSON.parse(text), this.#fields.has(WHOLE_VALUE));
  }

  mayWiden(earlier: Floats): boolean {
    return this.#doubles > earlier.#doubles || [...earlier.#fields].some((name) => !this.#fields.has(name));
  }

  lacksAField(earlier: Floats, text: string): boolean {
    const names = text.matchAll(/"(\w+)":/g).map(([, name]) => fold(name));
    return names.some((name) => earlier.#words.has(name) && !this.#words.has(name));
  }

  #rounds(value: unknown, inFloat: boolean): boolean {
    // Protobuf also takes a number in a string.
    if (typeof value !== "object" || value === null) return inFloat && !fits(Number(value));
    return Object.entries(value).some(([name, each]) => this.#rounds(each, inFloat || this.#fields.has(fold(name))));
  }
}

/** Whether the nearest float is the number, or prints as it. The broker refuses an integer that it would change. */
function fits(number: number): boolean {
  const stored = Math.fround(number);
  if (number === stored || !(number % 1)) return true;
  const printed = [6, 7, 8, 9].map((digits) => Number(stored.toPrecision(digits)));
  return number === printed.find((each) => Math.fround(each) === stored);
}

function floatFields({ type, text }: Schema): string[] {
  if (type === PROTOBUF) {
    const statements = text.split(";").filter((statement) => /float/i.test(statement));
    return statements.flatMap((statement) => statement.match(/(?<=")[^"]+(?=")|\w+/g) ?? []);
  }
  try {
    return type !== JSON_SCHEMA && text.includes("float") ? avroFields(JSON.parse(text), WHOLE_VALUE) : [];
  } catch {
    return [WHOLE_VALUE]; // Avro allows comments.
  }
}

function avroFields(type: Avro, field: string): string[] {
  if (typeof type !== "object") return type === "float" ? [field] : [];
  if (Array.isArray(type)) return type.flatMap((branch) => avroFields(branch, field));
  if (type.type !== "record" && type.type !== "error") return avroFields([type.type, type.items, type.values], field);
  return type.fields.flatMap((each) => avroFields(each.type, each.name));
}
