"""The Python library for HardValuesTest; ValueClients describes the protocol."""

import json
import sys
from typing import Any

import flotilla


def write(client: Any, request: dict[str, Any]) -> dict[str, Any]:
    value = json.loads(request["json"])
    if value is None:
        client.publish(request["topic"], None)
    else:
        client.publish(request["topic"], json=value, message_name=request["message"])
    return {}


def read(client: Any, request: dict[str, Any]) -> dict[str, Any]:
    record = next(iter(client.read(request["topic"], start={0: request["offset"]}, decode=True)))
    return {"json": json.dumps(record.json), "message": record.message_name}


with flotilla.connect(sys.argv[1]) as connected:
    for line in sys.stdin:
        parsed = json.loads(line)
        try:
            response = (write if "json" in parsed else read)(connected, parsed)
        except flotilla.Error as error:
            response = {"error": repr(error)}
        print(json.dumps(response), flush=True)
