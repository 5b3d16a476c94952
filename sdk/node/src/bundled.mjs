// In an ES module bundle, esbuild's `require` throws unless there is a global one, and grpc-js requires Node's own
// modules. This lends it one while the library loads.
import { createRequire } from "node:module";

export let restore = () => {};

try {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  if (typeof require === "function") require("node:os");
} catch {
  globalThis.require = createRequire(process.execPath);
  restore = () => delete globalThis.require;
}
