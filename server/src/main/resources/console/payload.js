// Shows the bytes of a key or value, which arrive in base64.
import { badge, div, h, muted } from "./dom.js";
import { bytes } from "./format.js";
import { printable, protobufText } from "./protobuf.js";

/** @import {Schema} from "./protobuf.js" */
/** @typedef {{encoding: string, text: string, truncated: boolean, problem?: string}} Decoded */

/** The views that need no schema, by value. Any other value names a message, as in "message:shop.Order". */
export const VIEWS = { auto: "Detect", text: "Text", json: "JSON", protobuf: "Protobuf", hex: "Hex" };
export const MESSAGE_VIEW = "message:";

const DECODED_BYTES_MAX = 1 << 20;
const SHOWN_CHARS_MAX = 20_000;
const PREVIEW_CHARS_MAX = 240;
const HEX_BYTES_MAX = 4096;
const INDENT_MAX = 20;

/** @param {string} base64 */
export function toBytes(base64, lengthMax = Infinity) {
  const binary = atob(base64.slice(0, Math.ceil(lengthMax / 3) * 4));
  const data = new Uint8Array(binary.length);
  for (let i = 0; i < binary.length; i++) data[i] = binary.charCodeAt(i);
  return data;
}

/** @param {string} base64 */
export const sizeOf = (base64) => Math.floor(((base64.length - base64.slice(-2).replace(/[^=]/g, "").length) * 3) / 4);

/** @param {string | null} base64 */
export const text = (base64, lengthMax = DECODED_BYTES_MAX) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(toBytes(base64 ?? "", lengthMax));

/** @param {string} base64 @param {string} view @param {Schema} [schema] @returns {Decoded} */
export function decode(base64, view, schema) {
  const data = toBytes(base64, DECODED_BYTES_MAX);
  const truncated = data.length < sizeOf(base64);
  // The last character of a truncated value may be incomplete.
  const plain = printable(truncated ? data.subarray(0, data.findLastIndex((byte) => byte < 0x80 || byte >= 0xc0)) : data);
  const auto = view === "auto";
  const json = (view === "json" || (auto && /^\s*[[{]/.test(plain ?? ""))) && indent(text(base64));
  if (json) return { encoding: "JSON", text: json, truncated: truncated || text(base64).length > SHOWN_CHARS_MAX };
  let problem = view === "json" ? "not JSON" : undefined;
  // A 64-bit number can look like a schema's id and a short message.
  const number = data.length === 8 && data[0] === 0;
  // A line feed is also the tag of field 1, with which most messages start.
  if (view === "protobuf" || view.startsWith(MESSAGE_VIEW) || (auto && !number && (plain === undefined || plain.startsWith("\n")))) {
    try {
      if (truncated) throw new Error(`it is larger than ${bytes(DECODED_BYTES_MAX)}`);
      const fields = protobufText(data, schema, view.slice(MESSAGE_VIEW.length));
      if (fields || !auto) return { encoding: "protobuf", text: fields, truncated };
    } catch (error) {
      if (!auto) problem = `not shown as protobuf: ${error instanceof Error && error.message}`;
    }
  }
  if (view === "text" || (view !== "hex" && plain !== undefined)) return { encoding: "text", text: text(base64), truncated, problem };
  return { encoding: "hex", text: hex(data.subarray(0, HEX_BYTES_MAX)), truncated: data.length > HEX_BYTES_MAX, problem };
}

/** @param {string} json @param {string} encoding @returns {Decoded} */
export const jsonDecoded = (json, encoding) => ({ encoding, text: indent(json), truncated: json.length > SHOWN_CHARS_MAX });

/** The start of the bytes, for a table cell. @param {string | null} base64 @param {string} view @param {Schema} [schema] */
export function preview(base64, view, schema) {
  if (!base64) return muted(base64 === null ? "null" : "empty");
  return showPreview(decode(base64, view, schema));
}

/** @param {Decoded} decoded */
export function oneLine({ encoding, text: whole }) {
  const start = whole.slice(0, SHOWN_CHARS_MAX);
  const separated = encoding === "protobuf" ? start.replace(/(?<!\{)\n(?! *\})/g, ",\n") : start;
  return encoding === "text" ? start : separated.replace(/\n */g, " ");
}

/** All of the bytes, for a table cell. @param {string | null} base64 */
export function unabridged(base64) {
  if (!base64) return preview(base64, "auto");
  const decoded = decode(base64, "auto");
  if (oneLine(decoded).length <= PREVIEW_CHARS_MAX) return showPreview(decoded);
  return h("pre", {}, decoded.truncated ? (printable(toBytes(base64)) ?? hex(toBytes(base64))) : decoded.text);
}

/** @param {Decoded} decoded */
export function showPreview(decoded) {
  const { encoding, problem } = decoded;
  const line = oneLine(decoded);
  const shown = line.length > PREVIEW_CHARS_MAX ? `${line.slice(0, PREVIEW_CHARS_MAX)}…` : line;
  return div("preview", encoding !== "text" && badge("muted", encoding), h("code", {}, shown), problem && div("warn", problem));
}

/** @param {string} title @param {string | null} base64 @param {string} view @param {Schema} [schema] */
export function payload(title, base64, view, schema) {
  if (!base64) return div("payload", h("h3", {}, title), muted(base64 === null ? "null" : "empty"));
  return showPayload(title, decode(base64, view, schema), `, ${bytes(sizeOf(base64))}`);
}

/** @param {string} title @param {Decoded} decoded */
export function showPayload(title, { encoding, text: whole, truncated, problem }, size = "") {
  return div(
    "payload",
    h("h3", {}, title, muted(` · ${encoding}${size}`)),
    problem && div("warn", problem),
    h("pre", {}, whole.slice(0, SHOWN_CHARS_MAX)),
    (truncated || whole.length > SHOWN_CHARS_MAX) && muted("Only the start is shown."),
  );
}

/** @param {Uint8Array} data */
function hex(data) {
  return Array.from(data, (byte, i) => byte.toString(16).padStart(2, "0") + (i % 16 === 15 ? "\n" : " ")).join("").trim();
}

/** Indents the tokens as they are, because parsing would round large integers. Empty unless it is JSON. @param {string} json */
export function indent(json, charsMax = SHOWN_CHARS_MAX) {
  try {
    JSON.parse(json);
  } catch {
    return "";
  }
  let depth = 0;
  const newline = () => `\n${"  ".repeat(Math.min(depth, INDENT_MAX))}`;
  return json.slice(0, charsMax + 1).replace(/"(?:[^"\\]|\\.)*"?|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return token + (depth++, newline());
    if (token === "}" || token === "]") return (depth--, newline()) + token;
    if (token === ",") return token + newline();
    return token === ":" ? ": " : token.trim() && token;
  });
}
