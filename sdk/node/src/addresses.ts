/** Where the client can connect: its addresses, the IP addresses of their names, and the proxy of the environment. */
import dns from "node:dns/promises";
import { BlockList, isIP, isIPv4 } from "node:net";
import { FlotillaError } from "./errors.js";

export interface Target {
  address: string;
  host: string;
  /** What gRPC connects to. */
  uri: string;
  /** Names it in errors. */
  label: string;
  proxied: boolean;
}

/** An endless sequence of targets. */
export class Addresses {
  readonly #list: string[];
  readonly #resolved = new Map<string, string[]>();
  readonly #resolving = new Set<string>();

  constructor(addresses: string | string[]) {
    this.#list = [...new Set(String(addresses).replace(/[,\s]+$/, "").split(",").map((address) => address.trim()))];
    for (const address of this.#list) {
      const port = Number(/^(?:[\w.-]+|\[[\w:.%]+\]):(\d+)$/.exec(address)?.[1]);
      if (!(port > 0 && port < 65536)) {
        throw new FlotillaError("INVALID_CONFIG", `address '${address}' is not HOST:PORT, such as localhost:9092`);
      }
    }
  }

  get length(): number {
    return this.#list.length;
  }

  /** gRPC prefers the same IP address of a name each time, so later rounds put each of the others first. */
  target(turn: number): Target {
    const address = this.#list[turn % this.length];
    const host = address.replace(/^\[|\]?:\d+$/g, "");
    const target = { address, host, uri: `dns:${address}`, label: address, proxied: false };
    const proxy = proxyOf(host);
    if (proxy) return { ...target, label: `${address} through the proxy ${proxy}`, proxied: true };
    if (!isIP(host) && !this.#resolving.has(address)) void this.#resolve(address, host);
    const resolved = this.#resolved.get(address) ?? [];
    const first = Math.floor(turn / this.length) % (resolved.length + 1);
    if (first === 0) return target;
    const ordered = [...resolved.slice(first), ...resolved.slice(0, first)];
    return { ...target, uri: `ipv${ordered[0].includes("[") ? 6 : 4}:${ordered.join(",")}` };
  }

  /** Keeps one family, since the other usually leads to the same hosts. */
  async #resolve(address: string, host: string): Promise<void> {
    this.#resolving.add(address);
    const found = await dns.lookup(host, { all: true }).catch(() => undefined); // gRPC reports it.
    if (found) {
      const [ips, port] = [[...new Set(found.map((each) => each.address))].sort(), address.slice(host.length)];
      const ipv4 = ips.filter((ip) => isIPv4(ip)).map((ip) => ip + port);
      const ipv6 = ips.filter((ip) => !isIPv4(ip)).map((ip) => `[${ip}]${port}`);
      this.#resolved.set(address, [ipv4, ipv6].find((family) => family.length > 1) ?? []);
    }
    this.#resolving.delete(address);
  }
}

/** The proxy that gRPC uses for the host, without its password, and the variable that sets it. */
function proxyOf(host: string): string | undefined {
  const { env } = process;
  const variable = ["grpc_proxy", "https_proxy", "http_proxy"].find((name) => env[name]) ?? "";
  const proxy = /^http:\/\/(?:.*@)?([^/]+)/i.exec(env[variable] ?? "")?.[1];
  const exemptions = (env.no_grpc_proxy || env.no_proxy || undefined)?.split(",") ?? [];
  return proxy && !exemptions.some((each) => matches(host, each.trim())) ? `${proxy} of ${variable}` : undefined;
}

function matches(host: string, exemption: string): boolean {
  const [network, bits] = exemption.split("/");
  if (!isIPv4(host) || !isIPv4(network) || !/^([12]?\d|3[0-2])$/.test(bits)) return host.endsWith(exemption);
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(bits));
  return subnet.check(host);
}
