// Shows the bytes of a key or value, which arrive in base64.
import { div, h, muted } from "./dom.js";
import { bytes } from "./format.js";

const SHOWN_CHARS_MAX = 20_000;
const HEX_BYTES_MAX = 4096;
const INDENT_MAX = 20;

/** @param {string} base64 */
const decode = (base64) => Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));

/** @param {string | null} base64 */
export const text = (base64) => new TextDecoder("utf-8", { ignoreBOM: true }).decode(decode(base64 ?? ""));

/** @param {string | null} base64 @param {string} view text, json or hex */
export function payload(base64, view) {
  if (base64 === null) return muted("null");
  if (base64 === "") return muted("empty");
  const data = decode(base64);
  const whole = view === "hex" ? hex(data.subarray(0, HEX_BYTES_MAX)) : view === "json" ? indent(text(base64)) : text(base64);
  const truncated = view === "hex" ? data.length > HEX_BYTES_MAX : whole.length > SHOWN_CHARS_MAX;
  return div("", h("pre", {}, whole.slice(0, SHOWN_CHARS_MAX)), truncated && muted(`truncated; ${bytes(data.length)} in all`));
}

/** @param {Uint8Array} data */
function hex(data) {
  return Array.from(data, (byte, i) => byte.toString(16).padStart(2, "0") + (i % 16 === 15 ? "\n" : " ")).join("").trim();
}

/** Indents the tokens as they are, because parsing would round large integers. Other text stays. @param {string} json */
function indent(json) {
  try {
    JSON.parse(json);
  } catch {
    return json;
  }
  let depth = 0;
  const newline = () => `\n${"  ".repeat(Math.min(depth, INDENT_MAX))}`;
  return json.slice(0, SHOWN_CHARS_MAX + 1).replace(/"(?:[^"\\]|\\.)*"?|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return token + (depth++, newline());
    if (token === "}" || token === "]") return (depth--, newline()) + token;
    if (token === ",") return token + newline();
    return token === ":" ? ": " : token.trim() && token;
  });
}
