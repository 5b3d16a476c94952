// Builds dist. It is CommonJS with an ES module on top, so that `import` and `require` share one FlotillaError.
import { execSync } from "node:child_process";
import { cpSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import protobuf from "protobufjs";

const PROTO = "../../proto/src/main/proto";
const run = (command) => execSync(command, { stdio: "inherit" });
const types = (options) => run(`npm run --silent types -- ${options}`);

/** A bundler would leave .proto files behind, so they become code. */
function embed(name, files) {
  const root = new protobuf.Root();
  root.resolvePath = (origin, file) => `${PROTO}/${file}`;
  const json = JSON.stringify(root.loadSync(files.map((file) => `flotilla/v1/${file}`)));
  return `export const ${name}: object = JSON.parse(${JSON.stringify(json)});\n`;
}

["dist", "src/generated"].forEach((folder) => rmSync(folder, { recursive: true, force: true }));
types("--longs=Number -O src/generated/records flotilla/v1/stream.proto");
types("--longs=String -O src/generated/exact flotilla/v1/kv.proto");
const schemas = embed("streamSchema", ["stream.proto"]) + embed("wholeSchema", readdirSync(`${PROTO}/flotilla/v1`));
writeFileSync("src/generated/schemas.ts", schemas);
run("tsc");

["package.json", "bundled.mjs"].forEach((file) => cpSync(`src/${file}`, `dist/${file}`));
const names = Object.keys(createRequire(import.meta.url)("./dist/index.js")).join(", ");
writeFileSync("dist/index.d.mts", `export * from "./index.js";\n`);
writeFileSync("dist/index.mjs", `import { restore } from "./bundled.mjs";
export { ${names} } from "./index.js";
restore();
`);
