"""The Python library for HardValuesTest; ValueClients describes the protocol."""

import importlib
import json
import re
import sys
from decimal import Decimal
from typing import Any

# The other clients are type-checked against bare stubs of the same name.
flotilla: Any = importlib.import_module("flotilla")


def write(client: Any, request: dict[str, Any]) -> dict[str, Any]:
    value = json.loads(request["json"], parse_float=Decimal)
    if value is None:
        client.publish(request["topic"], None)
    else:
        client.publish(request["topic"], json=value, message_name=request["message"])
    return {}


def read(client: Any, request: dict[str, Any]) -> dict[str, Any]:
    record = next(iter(client.read(request["topic"], start={0: request["offset"]}, decode=True)))
    text = json.dumps(record.json, default=lambda decimal: f"<{decimal}>")
    return {"json": re.sub('"<(.*?)>"', r"\1", text), "message": record.message_name}


with flotilla.connect(sys.argv[1]) as connected:
    for line in sys.stdin:
        parsed = json.loads(line)
        try:
            response = (write if "json" in parsed else read)(connected, parsed)
        except flotilla.Error as error:
            response = {"error": repr(error)}
        print(json.dumps(response), flush=True)
