// What the manual's snippets call when LibraryFaultsTest runs them. Files in FOLDER steer the program.
// Arguments: NAME FOLDER SERVERS CA PASSWORD
import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "flotilla-client";

const [name, folder, servers, ca, password] = process.argv.slice(2);
const client = await connect(servers, { ca, user: "app", password });
console.error("connected");

const isSet = (flag) => existsSync(`${folder}/${flag}`);
const running = () => !isSet("stop");
const show = (value) => console.log(String(value));

async function pause() {
  for (let step = 0; step < 4; step++) {
    await sleep(600);
    if (!isSet("slow")) return;
  }
}

async function* orders() {
  for (let number = 0; running(); number++) {
    yield `${name}-${number}`;
    show(`${name}-${number}`);
    if (!(name.endsWith("sender") && isSet("flood"))) await pause();
  }
}

async function* lines() {
  for await (const order of orders()) yield order.padEnd(10_000);
}

async function sendEmail(job) {
  if (isSet(`hold-${name}`)) {
    console.error(`holding ${job.text}`);
    while (isSet(`hold-${name}`)) await sleep(100);
  }
  show(job.text);
}

async function nextCount(entry) {
  await sleep(500);
  if (isSet(`hold-${name}`)) {
    console.error("holding");
    process.kill(process.pid, "SIGSTOP");
  }
  return String(Number(entry?.value ?? 0) + 1);
}

Object.assign(globalThis, { client, running, show, bill: show, orders, lines, sendEmail, nextCount });
