// Finds a text in a record, as it is stored or as the console shows it.
import { decode, MESSAGE_VIEW, oneLine, text } from "./payload.js";

/** @import {Decoding} from "./decoding.js" */
/** @import {Search, StoredRecord} from "./reader.js" */

const HEX = /^[\s\da-f]+$/i;
/** What hex, or protobuf without a schema, can show although the bytes do not have it. */
const RENDERED = /^[-\s\da-fx:,{}<>]+$|["\\]/i;

/** Removes the differences in how JSON is spaced and escaped, as the broker's TextMatcher does. @param {string} json */
const normalize = (json) =>
  json
    .replace(/\\(?:u([\da-fA-F]{4})|(["\\/]))/g, (_, unit, escaped) => escaped ?? String.fromCharCode(parseInt(unit, 16)))
    .replace(/[ \t\n\r]+/g, " ")
    .replace(/ ?([{}[\]:,]) ?/g, "$1")
    .toLowerCase();

/** @param {string} wanted @param {Decoding} decoding @returns {(record: StoredRecord) => boolean} */
export function matcher(wanted, decoding) {
  const [literal, normalized] = [wanted.toLowerCase(), normalize(wanted)];
  /** @param {string} part */
  const inText = (part) => part.toLowerCase().includes(literal) || normalize(part).includes(normalized);
  /** @param {string | null} base64 @param {string} view */
  function inBytes(base64, view) {
    if (!base64) return false;
    if (inText(text(base64, Infinity))) return true;
    const shown = decode(base64, view, decoding.schema);
    return inText(shown.text) || inText(oneLine(shown));
  }
  /** @param {StoredRecord} record @param {"key" | "value"} part */
  function inPart(record, part) {
    const json = record[`${part}_json`];
    return json === undefined ? inBytes(record[part], decoding[part].value) : inText(json);
  }
  return (record) => !wanted || inPart(record, "key") || inPart(record, "value") || record.headers.some(({ key, value }) => inText(key) || inBytes(value, "auto"));
}

/** Leaves as much as it can to the broker, which cannot show bytes as hex or protobuf. @param {string} wanted @param {Decoding} decoding @returns {Search} */
export function searchFor(wanted, decoding) {
  if (!wanted) return { query: {}, keeps: () => true };
  const keeps = matcher(wanted, decoding);
  const views = [decoding.key.value, decoding.value.value];
  if (views.some((view) => view === "protobuf" || view.startsWith(MESSAGE_VIEW) || (view === "hex" && HEX.test(wanted)))) return { query: {}, keeps };
  return RENDERED.test(wanted) ? { query: { contains: wanted, include_binary: "true" }, keeps } : { query: { contains: wanted }, keeps: () => true };
}
