// The dialog that publishes one record. The window gets a "published" event for each.
import { request, url } from "./api.js";
import { Alert, dialog, field, fill, h, muted, select } from "./dom.js";
import { registry } from "./schemas.js";
import { keyValueLines } from "./topics.js";

/** A key or value, and how it is to be stored. */
class Part {
  alert = new Alert();

  /** @param {"key" | "value"} name @param {HTMLInputElement | HTMLTextAreaElement} input @param {string} topic whose subject applies */
  constructor(name, input, topic) {
    this.name = name;
    this.input = input;
    this.subject = `${topic}-${name}`;
    const format = select({ schema: `JSON, encoded with ${this.subject}`, text: "Bytes of the text", ...(name === "value" && { null: "Null (tombstone)" }) });
    format.onchange = () => (input.disabled = format.value === "null");
    this.format = format;
    const title = name === "key" ? "Key" : "Value";
    const formatField = Object.assign(field(`${title} format`, format), { hidden: name === "key" });
    this.fields = [field(title, input), formatField, this.alert.element];
    /** Unless the registry says that there is no subject, the schema stays selected. @type {Promise<number[] | undefined>} */
    this.versions = registry(["subjects", this.subject, "versions"]).then(
      (versions) => {
        if (versions?.length) formatField.hidden = false;
        else format.remove(0);
        return versions;
      },
      (error) => {
        formatField.hidden = false;
        this.alert.show(`Cannot tell whether the subject ${this.subject} exists: ${error.message}`, "warn");
        return undefined;
      },
    );
  }

  /** The record's fields for this part, as JSON. The user's JSON stays text, because parsing would round large integers. @param {boolean} withId */
  async json(withId) {
    const { name, input } = this;
    const versions = await this.versions;
    if (this.format.value === "null" || (name === "key" && !input.value)) return `"${name}":null`;
    if (this.format.value === "text") return `"${name}":${JSON.stringify(input.value)}`;
    try {
      JSON.parse(input.value);
    } catch (cause) {
      throw new Error(`The ${name} is not JSON: ${cause instanceof Error && cause.message}. A string needs quotes. To skip the schema, choose “Bytes of the text”.`, { cause });
    }
    if (name === "value" && input.value.trim() === "null") throw new Error("The value null would be stored as a tombstone. If you mean that, choose “Null (tombstone)”.");
    if (!withId) return `"${name}_json":${input.value}`;
    // These are the versions that the broker would take.
    const version = await registry(["subjects", this.subject, "versions", name === "key" ? String(versions?.[0] ?? 1) : "latest"]);
    if (!version) throw new Error(`There is no subject ${this.subject}.`);
    return `"${name}_json":${input.value},"${name === "key" ? "key_" : ""}schema_id":${version.id}`;
  }
}

/** @param {string} topic @param {string} source of a bound queue, whose workers expect the source's schemas */
export function publish(topic, source = "") {
  const parts = [new Part("key", h("input", { placeholder: "null" }), source || topic), new Part("value", h("textarea", { rows: 6 }), source || topic)];
  const lines = h("textarea", { rows: 2 });
  const partition = h("input", { type: "number", min: "0", placeholder: "chosen from the key" });
  const result = h("p", { className: "notice good", role: "status", hidden: true });
  const note = source !== "" && muted(`The job bypasses the filter, and reaches no other reader of ${source}.`);
  const fields = [...parts.flatMap((part) => part.fields), field("Headers, one KEY=VALUE per line", lines), field("Partition", partition)];
  const confirm = dialog(`Publish to ${topic}`, [note, ...fields, result], {
    label: "Publish",
    done: (text) => text,
    async submit() {
      result.hidden = true;
      const rest = {
        headers: keyValueLines(lines.value).map(([key, value]) => ({ key, value })),
        partition: partition.value ? Number(partition.value) : undefined,
      };
      const [key, value] = await Promise.all(parts.map((part) => part.json(source !== "")));
      const body = `{"records":[{${key},${value},${JSON.stringify(rest).slice(1)}]}`;
      const [stored] = (await request("POST", url(["topics", topic, "records"]), body)).results;
      dispatchEvent(new Event("published"));
      const text = `Published to partition ${stored.partition} at offset ${stored.offset}.`;
      fill(result, text).hidden = false;
      return !result.isConnected && text; // the dialog stays open for the next record
    },
  });
  // The broker may respond between the clicks of a double click, so disabling the button meanwhile is not enough.
  confirm.onclick = (event) => event.detail < 2;
}
