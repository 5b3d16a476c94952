"""Predicts the partition that the broker gives a record. The publisher needs that only while a partition stalls."""

import base64
import struct
from collections.abc import Iterator
from contextlib import suppress
from typing import NamedTuple

from .v1.stream_pb2 import PublishRecord

# The version, the producer id, the topic id and the partition count.
_TOKEN_V1 = struct.Struct(">Bq16xi")
_MIX = 0x5BD1E995
_WORD = 0xFFFFFFFF


class Token(NamedTuple):
    """A producer token. `partitions` is 1 if its format is unknown, so that the topic is never split."""

    text: str
    sequences: Iterator[int]
    producer_id: int = 0
    partitions: int = 1

    def keyless_partition(self, sequence: int) -> int:
        return _murmur2(struct.pack(">qq", self.producer_id, sequence)) % self.partitions

    def partition(self, data: bytes) -> int | None:
        """None for a serialized record with neither a key nor a partition."""
        record = PublishRecord.FromString(data)
        if record.HasField("partition"):
            return record.partition
        return _murmur2(record.key) % self.partitions if record.HasField("key") else None


def parse_token(text: str, sequences: Iterator[int]) -> Token:
    with suppress(ValueError, struct.error):
        version, producer_id, partitions = _TOKEN_V1.unpack_from(base64.urlsafe_b64decode(text + "=="))
        if version == 1 and partitions > 0:
            return Token(text, sequences, producer_id, partitions)
    return Token(text, sequences)


def _murmur2(key: bytes) -> int:
    """Kafka's hash, without its sign bit."""
    value, words = 0x9747B28C ^ len(key), len(key) // 4
    for word in struct.unpack_from(f"<{words}I", key):
        word = word * _MIX & _WORD
        value = (value * _MIX ^ (word ^ word >> 24) * _MIX) & _WORD
    if rest := key[4 * words :]:
        value = (value ^ int.from_bytes(rest, "little")) * _MIX & _WORD
    value = (value ^ value >> 13) * _MIX & _WORD
    return (value ^ value >> 15) & 0x7FFFFFFF
