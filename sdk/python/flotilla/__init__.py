"""The Python client of Flotilla. Start with `flotilla.connect`, or with `flotilla.aio.connect` under asyncio."""

from . import aio
from ._client import Client, connect
from ._connection import Options
from ._consumer import BatchConsumer, Consumer, Reader, Transformer
from ._errors import Error
from ._keys import Change, Entry, Keys, Watch
from ._locks import Lease, Lock
from ._publisher import Delivery
from ._records import Published, Record, Records
from ._transactions import Batch, Transaction
from ._worker import Job

__all__ = [
    "Batch",
    "BatchConsumer",
    "Change",
    "Client",
    "Consumer",
    "Delivery",
    "Entry",
    "Error",
    "Job",
    "Keys",
    "Lease",
    "Lock",
    "Options",
    "Published",
    "Reader",
    "Record",
    "Records",
    "Transaction",
    "Transformer",
    "Watch",
    "aio",
    "connect",
]
