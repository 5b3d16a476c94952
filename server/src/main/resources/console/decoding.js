import { button, dialog, field, fill, h } from "./dom.js";
import { bytes } from "./format.js";
import { MESSAGE_VIEW, toBytes, VIEWS } from "./payload.js";
import { parseDescriptorSet } from "./protobuf.js";

const DESCRIPTOR_BYTES_MAX = 2_000_000;

/** The controls that choose how a topic's keys and values are shown. The browser remembers the choice for each topic. */
export class Decoding {
  key = h("select");
  value = h("select");
  /** @type {import("./protobuf.js").Schema | undefined} */
  schema;
  /** Rises with each change. */
  version = 0;
  controls = [field("Key as", this.key), field("Value as", this.value), button("Protobuf schema", () => this.#chooseFile())];
  #descriptors = "";

  /** @param {string} topic @param {() => void} onChange */
  constructor(topic, onChange) {
    this.storageKey = `flotilla.decoding.${topic}`;
    this.onChange = onChange;
    this.key.onchange = this.value.onchange = () => this.#changed();
    try {
      const stored = JSON.parse(localStorage.getItem(this.storageKey) ?? "{}");
      this.#use(stored.descriptors ?? "", stored.key, stored.value);
    } catch {
      this.#use("");
    }
  }

  /** @param {string} descriptors base64; empty for none */
  #use(descriptors, key = this.key.value, value = this.value.value) {
    this.schema = descriptors ? parseDescriptorSet(toBytes(descriptors)) : undefined;
    this.#descriptors = descriptors;
    const messages = [...(this.schema?.messages.keys() ?? [])].sort().map((name) => [MESSAGE_VIEW + name, name]);
    for (const [control, chosen] of /** @type {const} */ ([[this.key, key], [this.value, value]])) {
      fill(control);
      for (const [view, label] of Object.entries(VIEWS).concat(/** @type {[string, string][]} */ (messages))) {
        control.append(h("option", { value: view, selected: view === chosen }, label));
      }
    }
  }

  #changed() {
    this.version++;
    this.onChange();
    try {
      localStorage.setItem(this.storageKey, JSON.stringify({ descriptors: this.#descriptors, key: this.key.value, value: this.value.value }));
    } catch {
      localStorage.removeItem(this.storageKey); // the storage is full, so the choice lasts only as long as this page
    }
  }

  #chooseFile() {
    const file = h("input", { type: "file", required: true });
    const content = [
      h("p", {}, "To see fields by name, choose a descriptor set, then select a message under “Key as” or “Value as”. The file stays in this browser. Create it with:"),
      h("pre", {}, "protoc --include_imports --descriptor_set_out=schema.binpb your.proto"),
      field("Descriptor set", file),
    ];
    dialog("Protobuf schema", content, { label: "Use", submit: () => this.#load(file.files?.[0]) });
  }

  /** @param {File | undefined} file */
  async #load(file) {
    if (!file) return;
    try {
      if (file.size > DESCRIPTOR_BYTES_MAX) throw new Error(`it has ${bytes(file.size)}, and the limit is ${bytes(DESCRIPTOR_BYTES_MAX)}`);
      this.#use(btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join("")));
    } catch (cause) {
      throw new Error(`Cannot use ${file.name}: ${cause instanceof Error && cause.message}. Create the file with the command above.`, { cause });
    }
    this.#changed();
  }
}
