import { rejects } from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { connect } from "flotilla-client";

/** Connects by its IP address to a server without services, whose certificate has these names. */
async function connectTo(context, names) {
  const cwd = mkdtempSync(join(tmpdir(), "flotilla-"));
  context.after(() => rmSync(cwd, { recursive: true }));
  const request = "req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=node -addext".split(" ");
  execFileSync("openssl", [...request, `subjectAltName=${names}`], { cwd, stdio: "ignore" });
  const [key, ca] = ["key", "cert"].map((name) => readFileSync(join(cwd, name)));
  const server = new Server();
  context.after(() => server.forceShutdown());
  const credentials = ServerCredentials.createSsl(null, [{ private_key: key, cert_chain: ca }]);
  const port = await promisify(server.bindAsync).call(server, "127.0.0.1:0", credentials);
  return connect(`127.0.0.1:${port}`, { ca, connectTimeoutMs: 1 });
}

test("a certificate for the IP address is accepted", (context) =>
  rejects(connectTo(context, "IP:127.0.0.1"), /does not implement the method/));

test("a certificate for other names is refused", (context) =>
  rejects(connectTo(context, "IP:127.0.0.2,DNS:flotilla.invalid"), /IP: 127.0.0.1 is not in the cert's list/));
