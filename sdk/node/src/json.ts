/** Reads and writes JSON without changing a number. */
import { inspect } from "node:util";

/** TypeScript's library does not have it yet. */
const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };

/** Any shorter number survives a double. This also finds some in strings, which only costs time. */
const LONG_NUMBER = /(?<![^\s:,[])-?\d(?:[\d.]{15,}(?:e[+-]?\d+)?|[\d.]*e[+-]?\d{3,})/gi;

/** Together they find all of those, in half the time. V8 skips ahead only if the repetition is spelled out. */
const [MANY_DIGITS, LONG_EXPONENT] = [new RegExp("[\\d.]".repeat(16)), /\d[eE][+-]?\d\d\d+(?![^\s,\]}])/];

/** A decimal that a number cannot hold. Arithmetic uses the nearest number, but printing and publishing are exact. */
export class LongDecimal extends Number {
  constructor(readonly text: string) {
    super(text);
  }

  override toString(): string {
    return this.text;
  }

  toJSON(): unknown {
    return rawJSON(this.text);
  }
}

export function parse(text: string): unknown {
  if (!MANY_DIGITS.test(text) && !LONG_EXPONENT.test(text)) return JSON.parse(text);
  // A reviver makes parsing several times slower.
  return text.match(LONG_NUMBER)?.some((number) => !fits(number)) ? JSON.parse(text, revive) : JSON.parse(text);
}

function revive(name: string, value: unknown, { source = "" }: { source?: string } = {}): unknown {
  if (typeof value !== "number" || fits(source)) return value;
  return isInteger(source) ? BigInt(source) : new LongDecimal(source);
}

function isInteger(text: string): boolean {
  return !/[.e]/i.test(text);
}

/** Whether the nearest number prints as the same value. */
function fits(text: string): boolean {
  const number = Number(text);
  if (isInteger(text)) return Number.isSafeInteger(number);
  if (String(number) === text) return true;
  // `stringify` would write the number's value. Only with an exponent does the text stand for a double.
  if (isMisprinted(number) && !/e/i.test(text)) return false;
  // Java, and so the broker, prints at least two digits: 5e-324 as 4.9E-324.
  return [number.toExponential(), number.toExponential(1)].map(digitsOf).includes(digitsOf(text));
}

/** Those from the first to the last that is not zero. */
function digitsOf(text: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(text.replace(/\.|e.*/gi, ""))?.[0] ?? "";
}

/** Undefined for undefined. A key of -0 is written as 0, because equal keys must have the same bytes. */
export function stringify(json: unknown, isKey: boolean): string | undefined {
  return JSON.stringify(json, function (this: Record<string, unknown>, name: string, value: unknown) {
    if (typeof value === "bigint") return rawJSON(String(value));
    if (Object.is(value, -0) && !isKey) return rawJSON("-0");
    if (isMisprinted(value)) {
      if (!isKey) return rawJSON(String(BigInt(value)));
      // Stored keys have the printed number, so the exact one would be another key.
      throw new TypeError(`the number ${BigInt(value)} in a key would be stored as ${value}; pass a BigInt`);
    }
    const given = value ?? this[name]; // The toJSON of an invalid Date has returned null.
    if (isLost(given)) {
      throw new TypeError(`JSON cannot hold the ${inspect(given, { depth: -1 })} in '${name}'; convert it first`);
    }
    return value;
  });
}

/** Up to 1e21, JavaScript prints a large number as its first digits and then zeros, which can be another integer. */
function isMisprinted(value: unknown): value is number {
  if (typeof value !== "number" || !(Math.abs(value) > 2 ** 53 && Math.abs(value) < 1e21)) return false;
  return String(BigInt(value)) !== String(value);
}

/** JSON.stringify would write these as null or {}, which many schemas accept. */
function isLost(value: unknown): boolean {
  if (typeof value !== "object") return typeof value === "number" && !Number.isFinite(value);
  if (value instanceof Number || value instanceof Date) return !Number.isFinite(value.valueOf());
  return value instanceof Map || value instanceof Set;
}
