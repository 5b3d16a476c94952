"""Where the client can connect: its addresses, the IP addresses of their names, and the proxy of the environment."""

import ipaddress
import os
import re
import socket
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from ._errors import Error
from ._threads import spawn


class Target(NamedTuple):
    """`uri` is what gRPC connects to, and `label` names it in errors. `proxy` is empty for a direct connection."""

    address: str
    uri: str
    label: str
    proxy: str = ""


class Addresses:
    """An endless sequence of targets. Thread-safe."""

    def __init__(self, addresses: str | Sequence[str]) -> None:
        text = addresses if isinstance(addresses, str) else ",".join(addresses)
        self._list = list(dict.fromkeys(address.strip() for address in text.strip(", \r\n").split(",")))
        for address in self._list:
            match = re.fullmatch(r"(?:[\w.-]+|\[[\w:.%]+\]):(\d+)", address)
            if not match or not 0 < int(match[1]) < 65536:
                raise Error("INVALID_CONFIG", f"address {address!r} is not HOST:PORT, such as localhost:9092")
        self._resolved: dict[str, list[str]] = {}
        self._resolving: set[str] = set()

    def __len__(self) -> int:
        return len(self._list)

    def target(self, turn: int) -> Target:
        """gRPC prefers the same IP address of a name each time, so later rounds put each of the others first."""
        round_number, index = divmod(turn, len(self._list))
        address = self._list[index]
        host = address.rpartition(":")[0].strip("[]")
        if proxy := _proxy(host):
            return Target(address, f"dns:///{address}", f"{address} through the proxy {proxy}", proxy)
        if not _is_ip(host) and address not in self._resolving:
            self._resolving.add(address)
            with suppress(RuntimeError):  # The interpreter is exiting.
                spawn(lambda: self._resolve(address))
        resolved = self._resolved.get(address, [])
        first = round_number % (len(resolved) + 1)
        if not first:
            return Target(address, f"dns:///{address}", address)
        ordered = resolved[first:] + resolved[:first]
        return Target(address, f"ipv{6 if '[' in ordered[0] else 4}:{','.join(ordered)}", address)

    def _resolve(self, address: str) -> None:
        """Keeps one family, since the other usually leads to the same hosts."""
        host, _, port = address.rpartition(":")
        with suppress(OSError, UnicodeError):  # gRPC reports it.
            ips = sorted({str(found[4][0]) for found in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)})
            ipv4, ipv6 = [f"{ip}:{port}" for ip in ips if ":" not in ip], [f"[{ip}]:{port}" for ip in ips if ":" in ip]
            self._resolved[address] = ipv4 if len(ipv4) > 1 else ipv6 if len(ipv6) > 1 else []
        self._resolving.discard(address)


def _is_ip(host: str) -> bool:
    return ":" in host or host.replace(".", "").isdigit()


def _proxy(host: str) -> str:
    """The proxy that gRPC uses for the host, without its password, and the variable that sets it."""
    variable = next((name for name in ("grpc_proxy", "https_proxy", "http_proxy") if name in os.environ), "")
    url = re.match(r"http://(?:.*@)?([^/]+)", os.environ.get(variable, ""))
    if not url:
        return ""
    for exempt in os.environ.get("no_grpc_proxy", os.environ.get("no_proxy", "")).lower().replace(",", " ").split():
        with suppress(ValueError):
            if ipaddress.ip_address(host) in ipaddress.ip_network(exempt, strict=False):
                return ""
        if f".{host.lower()}".endswith(f".{exempt.lstrip('.')}"):
            return ""
    return f"{url[1]} of {variable}"
