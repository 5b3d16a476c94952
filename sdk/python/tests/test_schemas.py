"""Runs against the cluster in FLOTILLA_SERVERS, which LibrariesTest starts."""

import asyncio
import base64
import itertools
import json
import os
import struct
import time
import unittest
import uuid
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from decimal import Decimal
from typing import Any
from unittest import mock

import grpc

import flotilla
from flotilla.v1 import schemas_pb2, stream_pb2
from flotilla.v1.schemas_pb2_grpc import SchemaServiceStub

SERVERS = os.environ["FLOTILLA_SERVERS"]
ID = {"name": "id", "type": "int"}
NOTE = {"name": "note", "type": "string", "default": ""}
RATIO = {"name": "ratio", "type": "float", "default": 0}
FLOATS = {"type": "array", "items": "float"}


class SchemasTest(unittest.TestCase):
    def setUp(self) -> None:
        self.failed: list[flotilla.Record] = []
        self.client = self.enterContext(flotilla.connect(SERVERS))
        self.name = uuid.uuid4().hex
        self.client.create_queue(self.name, partitions=1)
        self.first_id = self.register_fields(ID)

    def register(self, part: str, text: str, kind: str = "AVRO", references: dict[str, str] | None = None) -> int:
        schema = schemas_pb2.Schema(type=f"SCHEMA_TYPE_{kind}", text=text)
        for name, subject in (references or {}).items():
            schema.references.add(name=name, subject=subject)
        request = schemas_pb2.RegisterSchemaRequest(subject=f"{self.name}-{part}", schema=schema)
        return int(self.client.stub(SchemaServiceStub).RegisterSchema(request).version.id)

    def register_fields(self, *fields: object) -> int:
        return self.register("value", json.dumps({"type": "record", "name": "Order", "fields": fields}))

    def decoded(self) -> list[flotilla.Record]:
        return list(self.client.read(self.name, decode=True))

    def test_json_is_stored_encoded_and_read_back(self) -> None:
        key_id = self.register("key", 'syntax = "proto3"; message A {} message Key { string city = 1; }', "PROTOBUF")
        self.client.publish(self.name, json={"id": 7}, key_json={"city": "Köln"}, key_message_name="Key")

        (stored,), (record,) = self.client.read(self.name), self.decoded()

        self.assertEqual(stored.value, struct.pack(">bib", 0, self.first_id, 14))
        self.assertEqual((record.json, record.text, record.value), ({"id": 7}, '{"id":7}', b'{"id":7}'))
        self.assertEqual(record.key_json, {"city": "Köln"})
        self.assertEqual((record.schema_id, record.key_schema_id), (self.first_id, key_id))
        self.assertEqual((record.message_name, record.key_message_name), (None, "Key"))
        self.assertEqual([each.value for each in self.client.read(self.name, filter="$value.id = 7")], [stored.value])
        with self.assertRaisesRegex(flotilla.Error, "INVALID_RECORD.*decode=True"):
            _ = stored.json

    def test_keys_use_the_oldest_version(self) -> None:
        oldest = self.register("key", '"int"')
        self.register("key", '"long"')
        self.client.publish(self.name, json={"id": 1}, key_json=7)

        self.assertEqual(self.decoded()[0].key_schema_id, oldest)

    def test_client_keeps_its_version_unless_it_is_given_an_id(self) -> None:
        self.client.publish(self.name, json={"id": 1})
        newer = self.register_fields(ID, NOTE)
        self.client.publish(self.name, json={"id": 2})
        self.client.publish(self.name, json={"id": 3, "note": "new"}, schema_id=newer)

        self.assertEqual([record.schema_id for record in self.decoded()], [self.first_id, self.first_id, newer])

    def test_running_publisher_uses_a_field_of_a_new_version(self) -> None:
        self.client.publish(self.name, json={"id": 0})
        newer = self.register_fields(ID, NOTE)
        with self.assertRaisesRegex(flotilla.Error, "INVALID_RECORD.*note"):
            self.client.publish(self.name, json={"id": 1, "note": "new"}, schema_id=self.first_id)

        sent = [self.client.send(self.name, json={"id": n, "note": "new"}) for n in range(1, 50)]
        for each in sent:
            each.result()

        stored = [(record.json["id"], record.schema_id) for record in self.decoded()]
        self.assertEqual(stored, [(0, self.first_id), *((n, newer) for n in range(1, 50))])

    def test_invalid_record_leaves_the_client_on_its_version(self) -> None:
        self.client.publish(self.name, json={"id": 1})
        self.register_fields(NOTE)
        self.assertRaisesRegex(flotilla.Error, "INVALID_RECORD", self.client.publish, self.name, json={"other": 1})
        self.client.publish(self.name, json={"id": 2})

        self.assertEqual([record.json for record in self.decoded()], [{"id": 1}, {"id": 2}])

    def test_running_publisher_leaves_a_version_that_was_deleted_permanently(self) -> None:
        def refusal() -> str:
            with self.assertRaises(flotilla.Error) as raised:
                self.client.publish(self.name, json="invalid", schema_id=newer)
            return raised.exception.reason

        newer = self.register_fields(ID, NOTE | {"doc": self.name})  # no other subject has its id
        self.client.publish(self.name, json={"id": 0})
        self.assertEqual(refusal(), "INVALID_RECORD")
        for permanent in (False, True):
            request = schemas_pb2.DeleteSchemasRequest(subject=f"{self.name}-value", version=2, permanent=permanent)
            self.client.stub(SchemaServiceStub).DeleteSchemas(request)
        deadline = time.monotonic() + 60
        while refusal() != "SCHEMA_NOT_FOUND":
            self.assertLess(time.monotonic(), deadline, "the broker still uses the deleted schema")
            time.sleep(0.2)

        for each in [self.client.send(self.name, json={"id": n}) for n in range(3)]:
            each.result()

        self.assertEqual([record.schema_id for record in self.decoded()[1:]], [self.first_id] * 3)

    def test_transactions_use_a_field_of_a_new_version(self) -> None:
        self.client.publish(self.name, json={"id": 1})
        self.register_fields(ID, NOTE)
        with self.client.transaction() as transaction:
            transaction.publish(self.name, json={"id": 2, "note": "new"})
        self.register_fields(ID, NOTE, NOTE | {"name": "tag"})
        self.client.create_topic(source := f"{self.name}-in")
        self.client.publish(source, "one")
        for _, output in (transformer := self.client.transform(source, group=source)):
            output.publish(self.name, json={"id": 3, "tag": "newer"})
            transformer.stop()

        stored = itertools.islice(self.client.read(self.name, follow=True, decode=True), 3)
        self.assertEqual([len(record.json) for record in stored], [1, 2, 3])

    def test_bad_records_fail_alone(self) -> None:
        client = self.enterContext(flotilla.connect(SERVERS, on_error=lambda _, record: self.failed.append(record)))
        bad: dict[int, tuple[dict[str, Any], str]] = {
            5: ({"json": {"id": "five"}}, "INVALID_RECORD.*id"),
            9: ({"json": {"id": 9}, "schema_id": 1}, "SCHEMA_NOT_FOUND"),
            10: ({"json": {"id": 10}, "key_json": 10}, "SUBJECT_NOT_FOUND"),
        }
        with self.assertLogs("flotilla"):
            sent = [client.send(self.name, **(bad[n][0] if n in bad else {"json": {"id": n}})) for n in range(20)]
            for number, (_, error) in bad.items():
                self.assertRaisesRegex(flotilla.Error, error, sent[number].result)
            client.flush()

        self.assertEqual([record.json["id"] for record in self.decoded()], [n for n in range(20) if n not in bad])
        self.assertEqual([record.json["id"] for record in self.failed], ["five", 9, 10])

    def test_other_records_keep_their_bytes(self) -> None:
        corrupt = struct.pack(">biB", 0, self.first_id, 0xFF)
        for value in (corrupt, "[1]", None):
            self.client.publish(self.name, value)

        broken, plain, tombstone = self.decoded()

        self.assertEqual((broken.value, broken.schema_id), (corrupt, self.first_id))
        self.assertTrue(broken.decode_error)
        self.assertEqual((plain.json, plain.schema_id, plain.decode_error, tombstone.json), ([1], None, None, None))

    def test_every_loop_decodes_and_transactions_encode(self) -> None:
        client, name, seen = self.client, self.name, []
        client.create_topic(f"{name}-out")
        with client.transaction() as transaction:
            transaction.publish(name, json={"id": 1})

        for record in (consumer := client.consume(name, group=f"{name}-1", decode=True)):
            seen.append(record.json)
            consumer.stop()
        for batch in (batches := client.consume_batches(name, group=f"{name}-2", decode=True, max_batch=1)):
            seen.append(batch[0].json)
            batches.stop()
        for record, output in (transformer := client.transform(name, group=f"{name}-3", decode=True)):
            output.publish(f"{name}-out", json=record.json, schema_id=record.schema_id)
            transformer.stop()
        seen.append(next(iter(client.read(f"{name}-out", follow=True, decode=True))).json)

        self.assertEqual(seen, [{"id": 1}] * 3)

    def test_workers_decode_also_under_asyncio(self) -> None:
        seen = []

        def handle(job: flotilla.Job) -> None:
            seen.append(job.json)
            self.client.stop()

        async def main() -> None:
            async with flotilla.aio.connect(SERVERS) as client:

                async def handle(job: flotilla.Job) -> None:
                    seen.append(job.json)
                    client.stop()

                await client.publish(self.name, json={"id": 2})
                await client.work(self.name, handle, decode=True)

        self.client.publish(self.name, json={"id": 1})
        self.client.work(self.name, handle, decode=True)
        asyncio.run(main())

        self.assertEqual(seen, [{"id": 1}, {"id": 2}])

    def test_result_gets_the_key_of_its_decoded_job_and_no_delay(self) -> None:
        out, seen = f"{self.name}-out", []
        self.client.create_topic(out, partitions=7)
        self.register("key", '"string"')
        self.client.publish(self.name, json={"id": 1}, key_json="Köln", headers={"trace": "t"}, delay=0.001)
        (stored,) = self.client.read(self.name)

        def handle(job: flotilla.Job) -> None:
            seen.append(job.key_json)
            self.client.publish(out, "done", key=job.key, headers=job.headers)
            self.client.stop()

        self.client.work(self.name, handle, decode=True)

        (result,) = self.client.read(out)
        self.assertEqual((seen, result.key, result.headers), (["Köln"], stored.key, {"trace": b"t"}))
        self.assertEqual(result.partition, self.client.publish(out, "", key=stored.key).partition)

    def test_key_that_an_older_broker_has_replaced_by_json_is_an_error(self) -> None:
        record = flotilla.Record(stream_pb2.ConsumedRecord(key_json="7", key_schema_id=1))

        self.assertEqual(record.key_json, 7)
        self.assertRaisesRegex(flotilla.Error, "UNSUPPORTED_VERSION.*key_json", lambda: record.key)
        self.assertIn("7", repr(record))

    def test_messages_of_a_decoded_batch_have_the_keys_and_values_of_its_records(self) -> None:
        self.register("key", '"int"')
        self.client.publish(self.name, json={"id": 7}, key_json=1)
        self.client.publish(self.name, None, key_json=1)
        self.client.publish(self.name, "plain")
        key = next(iter(self.client.read(self.name))).key

        batch = next(iter(self.client.consume_batches(self.name, group=f"{self.name}-1", max_batch=3, decode=True)))

        fields = [(each.key, each.key_json, each.value, each.HasField("value")) for each in batch.messages]
        self.assertEqual(fields, [(key, "1", b'{"id":7}', True), (key, "1", b"", False), (b"", "", b"plain", True)])
        records = [(each.key, each.key_json, each.json) for each in batch[:2]]
        self.assertEqual(records, [(key, 1, {"id": 7}), (key, 1, None)])

    def test_decimals_keep_the_digits_that_a_float_cannot_hold(self) -> None:
        schema_id = self.register("any", "{}", "JSON")
        texts = ["0.1234567890123456789012", "99999999999999.99", "9007199254740993.0", "-1E+400", "1E-400"]
        self.client.publish(self.name, f"[{', '.join(texts)}, 1790000000000000001, 1.500000000000000000]")

        numbers = self.decoded()[0].json
        self.client.publish(self.name, json=numbers, schema_id=schema_id)

        self.assertEqual(repr(numbers), repr([*map(Decimal, texts), 1790000000000000001, 1.5]))
        self.assertEqual(self.decoded()[1].text, f"[{','.join(texts)},1790000000000000001,1.5]")

    def test_doubles_stay_floats(self) -> None:
        schema_id = self.register("numbers", '{"type": "array", "items": "double"}')
        doubles = [0.1 + 0.2, -0.0, 1e20, 1e23, 2.0**63, 1.7976931348623157e308, 5e-324, 2.2250738585072014e-308]

        self.client.publish(self.name, json=doubles, schema_id=schema_id)

        self.assertEqual(repr(self.decoded()[0].json), repr(doubles))

    def test_large_float_is_published_as_its_value_or_refused_in_a_key(self) -> None:
        self.register("key", '"long"')
        schema_id = self.register_fields({"name": "id", "type": "long"}, NOTE)
        note = '\\"1.152921504606847e+18'

        self.client.publish(self.name, json={"id": -(2.0**60), "note": note}, key_json=1e18, schema_id=schema_id)

        stored = [(record.key_json, record.json) for record in self.decoded()]
        self.assertEqual(stored, [(10**18, {"id": -(2**60), "note": note})])
        with self.assertRaisesRegex(ValueError, "1152921504606846976"):
            self.client.publish(self.name, json={"id": 1}, key_json=2.0**60)

    def test_large_decimal_with_few_digits_is_forwarded_unchanged(self) -> None:
        schema_id = self.register("any", "{}", "JSON")
        self.client.publish(self.name, json=Decimal("1234567890123450000.00"), schema_id=schema_id)

        self.client.publish(self.name, json=self.decoded()[0].json, schema_id=schema_id)

        self.assertEqual([record.text for record in self.decoded()], ["1234567890123450000.00"] * 2)

    def test_result_keeps_the_header_of_a_schema_only_with_the_bytes_that_it_describes(self) -> None:
        named = struct.pack(">bi", 0, self.first_id)
        self.client.publish(self.name, b"\2", key=b"\4", headers={"__key_schema_id": named, "__value_schema_id": named})
        (record,) = self.client.read(self.name)

        self.client.publish(self.name, "7", key=record.key, headers=record.headers | {"trace": "t"})
        self.client.publish(self.name, record.value, key="8", headers=record.headers)

        results = [(each.key_json, each.json) for each in self.decoded()[1:]]
        self.assertEqual(results, [({"id": 2}, 7), (8, {"id": 1})])
        self.assertEqual(self.decoded()[1].headers["trace"], b"t")

    def test_running_publisher_uses_a_float_that_has_become_a_double(self) -> None:
        ratio = {"name": "ratio", "type": "float", "default": 0}
        self.register_fields(ID, ratio)
        self.client.publish(self.name, json={"id": 1, "ratio": 1 / 3})
        self.register_fields(ID, ratio | {"type": "double"})

        self.client.publish(self.name, json={"id": 2, "ratio": 1 / 3})

        self.assertEqual([record.json["ratio"] for record in self.decoded()], [0.33333334, 1 / 3])

    @contextmanager
    def registry_down(self, retriable: bool = True) -> Iterator[list[object]]:
        """Yields the look-ups that have failed."""
        attempt, failed = self.client._connection.attempt, list[object]()

        def without_registry(method: str, request: object, *arguments: Any) -> Any:
            if method == "GetSchemaVersion":
                failed.append(request)
                raise flotilla.Error("COORDINATOR_NOT_AVAILABLE", "no leader", retriable)
            return attempt(method, request, *arguments)

        with mock.patch.object(self.client._connection, "attempt", without_registry):
            yield failed

    def test_number_that_a_float_would_round_waits_for_the_registry(self) -> None:
        self.register_fields(ID, RATIO)
        self.client.publish(self.name, json={"id": 0})
        self.register_fields(ID, RATIO | {"type": "double"})

        with self.registry_down():
            sent = [self.client.send(self.name, json={"id": 1, "ratio": ratio}) for ratio in (0.5, 1 / 3, 0.25)]
            sent[0].result()
        self.client.flush()

        self.assertEqual([record.json["ratio"] for record in self.decoded()], [0, 0.5, 1 / 3, 0.25])

    def test_number_that_a_float_would_round_fails_with_the_look_up(self) -> None:
        part = {"type": "record", "name": "Part", "fields": [{"name": "all", "type": ["null", FLOATS]}]}
        self.register("part", json.dumps(part))
        references = {"Part": f"{self.name}-part"}
        cases: list[tuple[str, str, object, object]] = [
            ("AVRO", '"float"', 0, 1.234e-44),
            ("AVRO", '["null", "Part"]', None, {"all": [0.5, 1 / 3]}),
            ("PROTOBUF", 'syntax = "proto3"; message A { float the_ratio = 1; }', {}, {"theRatio": "0.123456789"}),
        ]
        for kind, text, first, rounded in cases:
            self.name = uuid.uuid4().hex
            with self.subTest(text):
                self.client.create_queue(self.name, partitions=1)
                self.register("value", text, kind, references if "Part" in text else {})
                self.client.publish(self.name, json=first)
                error = f"float would round.*{self.name}-value.*no leader"
                with self.registry_down(retriable=False):
                    with self.assertRaisesRegex(flotilla.Error, error):
                        self.client.publish(self.name, json=rounded)
                    with self.assertRaisesRegex(flotilla.Error, error), self.client.transaction() as transaction:
                        transaction.publish(self.name, json=rounded)

    def test_records_that_lose_nothing_need_no_registry(self) -> None:
        own = self.register_fields(ID, NOTE, RATIO, {"name": "wide", "type": "double", "default": 0})
        self.client.publish(self.name, json={"id": 0}, schema_id=own)
        self.client.publish(self.name, json={"id": 0})

        with self.registry_down() as failed:
            for ratio in (0.1, 1234.5, 0.33333334, 2**-20, 0.10000000149011612):
                self.client.send(self.name, json={"id": 1, "ratio": ratio, "wide": 1 / 3, "note": "0.123456789"})
            self.client.send(self.name, json={"id": 2, "ratio": 1 / 3}, schema_id=own)
            self.client.flush(30)

        self.assertEqual((failed, len(self.decoded())), ([], 8))

    def test_one_look_up_covers_the_rounded_records_of_a_request(self) -> None:
        self.register_fields(ID, RATIO)
        self.client.publish(self.name, json={"id": 0})

        with mock.patch.object(self.client._connection, "attempt", wraps=self.client._connection.attempt) as attempt:
            for number in range(500):
                self.client.send(self.name, json={"id": number, "ratio": 1 / 3})
            self.client.flush()

        methods = [call.args[0] for call in attempt.call_args_list]
        self.assertEqual(methods.count("GetSchemaVersion"), methods.count("Publish"))

    def test_running_publisher_uses_a_double_of_a_version_that_drops_another(self) -> None:
        self.register_fields(RATIO, {"name": "old", "type": "double", "default": 0})
        self.client.publish(self.name, json={})
        self.register_fields(RATIO | {"type": "double"})

        self.client.publish(self.name, json={"ratio": 1 / 3})

        self.assertEqual(self.decoded()[1].json, {"ratio": 1 / 3})

    def test_record_that_the_version_with_a_double_refuses_is_not_rounded(self) -> None:
        own = self.register_fields(RATIO, NOTE)
        self.client.publish(self.name, json={})
        self.register_fields(RATIO | {"type": "double"})
        old, remedy = {"ratio": 1 / 3, "note": "old"}, f"INVALID_RECORD.*note.*round.*schema_id={own}"

        values = [old, {"ratio": 1 / 3}, {"ratio": 0.5, "note": "old"}] * 2
        sent = [self.client.send(self.name, json=value) for value in values]
        for each in sent[::3]:
            self.assertRaisesRegex(flotilla.Error, remedy, each.result)
        with self.assertRaisesRegex(flotilla.Error, remedy), self.client.transaction() as transaction:
            transaction.publish(self.name, json=old)
        self.client.publish(self.name, json=old, schema_id=own)

        self.assertEqual([record.json["ratio"] for record in self.decoded()[1:]], [1 / 3, 0.5] * 2 + [0.33333334])

    def test_refusal_by_the_version_with_a_double_does_not_bring_the_float_back(self) -> None:
        def part(*fields: object) -> object:
            return {"name": "part", "type": {"type": "record", "name": "Part", "fields": fields}, "default": {}}

        self.register_fields(RATIO, part(RATIO))
        self.client.publish(self.name, json={})
        self.register_fields(RATIO | {"type": "double"}, part())

        with self.assertRaisesRegex(flotilla.Error, "INVALID_RECORD.*schema_id="):
            self.client.publish(self.name, json={"ratio": 1 / 3, "part": {"ratio": 0.5}})
        with self.registry_down(retriable=False):
            self.client.publish(self.name, json={"ratio": 1 / 3})

        self.assertEqual([record.json["ratio"] for record in self.decoded()], [0, 1 / 3])

    def test_float_that_is_renamed_as_it_is_widened_is_not_rounded(self) -> None:
        self.register_fields(RATIO)
        self.client.publish(self.name, json={})
        self.register_fields(RATIO | {"name": "share", "aliases": ["ratio"], "type": "double"})

        self.assertRaisesRegex(flotilla.Error, "schema_id=", self.client.publish, self.name, json={"ratio": 1 / 3})

    def test_running_publisher_leaves_its_float_for_a_json_schema(self) -> None:
        self.register_fields(RATIO)
        self.client.publish(self.name, json={})
        request = schemas_pb2.ConfigureSubjectRequest(subject=f"{self.name}-value", compatibility="COMPATIBILITY_NONE")
        self.client.stub(SchemaServiceStub).ConfigureSubject(request)
        self.register("value", "{}", "JSON")

        self.client.publish(self.name, json={"ratio": 1 / 3})

        self.assertEqual(self.decoded()[1].json, {"ratio": 1 / 3})

    def test_protobuf_float_is_kept_until_its_own_field_is_a_double(self) -> None:
        def register(fields: str) -> None:
            self.register("value", f'syntax = "proto3"; message A {{ {fields} }}', "PROTOBUF")

        self.name = uuid.uuid4().hex
        self.client.create_queue(self.name, partitions=1)
        value = {"theRatio": 1 / 3, "note": "old"}
        register("float the_ratio = 1; string note = 2;")
        self.client.publish(self.name, json=value)
        register('reserved "the_ratio"; double other = 3;')
        self.client.publish(self.name, json=value)
        register("double the_ratio = 4;")

        self.assertRaisesRegex(flotilla.Error, "note.*schema_id=", self.client.publish, self.name, json=value)

    def test_transaction_uses_a_double_unless_its_version_lacks_a_field(self) -> None:
        ratio, other = ({"name": name, "type": "float", "default": 0} for name in ("ratio", "other"))
        wide = {"type": "double"}
        self.register_fields(ID, ratio, other)
        self.client.publish(self.name, json={"id": 1})
        for fields in ((ID, ratio | wide, other), (ratio | wide, other | wide)):
            self.register_fields(*fields)
            with self.client.transaction() as transaction:
                transaction.publish(self.name, json={"id": 2, "ratio": 1 / 3})

        stored = itertools.islice(self.client.read(self.name, follow=True, decode=True), 1, 3)
        self.assertEqual([record.json for record in stored], [{"id": 2, "ratio": 1 / 3, "other": 0}] * 2)

    def test_running_publisher_keeps_its_float_if_the_latest_version_widens_only_another(self) -> None:
        own = self.register_fields(ID, RATIO, RATIO | {"name": "other"})
        self.client.publish(self.name, json={"id": 0})
        self.register_fields(RATIO, RATIO | {"name": "other", "type": "double"})

        for each in [self.client.send(self.name, json={"id": n, "ratio": 1 / 3}) for n in range(1, 20)]:
            each.result()

        self.assertEqual([(each.json["id"], each.schema_id) for each in self.decoded()], [(n, own) for n in range(20)])

    def test_key_keeps_the_order_of_its_entries(self) -> None:
        """Any other order would move the keys that are stored to other partitions."""
        self.register("key", '{"type": "map", "values": "int"}')
        self.client.publish(self.name, json={"id": 1}, key_json={"b": 1, "2": 2, "a": 3})

        self.assertEqual((self.decoded()[0].key or b"")[5:], b"\6\2b\2\x022\4\2a\6\0")

    def test_decimal_is_published_as_a_number_if_it_is_finite(self) -> None:
        price = {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2}
        schema_id = self.register("price", json.dumps(price))

        self.client.publish(self.name, json=Decimal("12345678901234567890.10"), schema_id=schema_id)

        self.assertEqual(self.decoded()[0].json, "12345678901234567890.10")
        for number in (Decimal("NaN"), Decimal("-Infinity"), float("nan"), float("inf")):
            self.assertRaises(ValueError, self.client.publish, self.name, json=[number])

    def test_contradicting_arguments_are_refused(self) -> None:
        cases: list[dict[str, Any]] = [
            {},
            {"key": "k"},
            {"value": "v", "json": 1},
            {"value": "v", "schema_id": 1},
            {"json": 1, "key": "k", "key_json": 1},
            {"json": 1, "key_schema_id": 1},
            {"json": 1, "schema": 1},
            {"json": b"bytes"},
        ]
        for arguments in cases:
            with self.subTest(arguments), self.assertRaises(TypeError):
                self.client.publish(self.name, **arguments)


class StandInBrokerTest(unittest.TestCase):
    """A server that has only the methods in `responses`, and a topic of two partitions."""

    def setUp(self) -> None:
        token = base64.urlsafe_b64encode(struct.pack(">Bq16xi", 1, 1, 2)).decode()
        self.requests: list[tuple[str, bytes]] = []
        self.responses = {
            "Describe": b"",
            "Transact": b"",
            "CreateProducerToken": stream_pb2.CreateProducerTokenResponse(producer_token=token).SerializeToString(),
            "Publish": stream_pb2.PublishResponse(results=[stream_pb2.PublishResult()]).SerializeToString(),
        }
        server = grpc.server(self.enterContext(ThreadPoolExecutor(2)), [self])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.addCleanup(lambda: server.stop(0).wait())
        self.client = self.enterContext(flotilla.connect(f"127.0.0.1:{port}"))

    def service(self, call: Any) -> Any:
        method = call.method.rpartition("/")[2]

        def respond(request: bytes, context: object) -> bytes:
            self.requests.append((method, request))
            return self.responses[method]

        return grpc.unary_unary_rpc_method_handler(respond) if method in self.responses else None

    def test_broker_without_a_registry_gets_no_json(self) -> None:
        with self.assertLogs("flotilla"), self.assertRaisesRegex(flotilla.Error, "UNIMPLEMENTED"):
            self.client.publish("orders", json={"id": 1}, schema_id=7)
        with self.assertRaisesRegex(flotilla.Error, "UNIMPLEMENTED"), self.client.transaction() as transaction:
            transaction.publish("orders", "paid", key_json=1)

        self.assertFalse({"Publish", "Transact"} & {method for method, _ in self.requests})

    def test_request_with_a_json_key_is_not_cut_short_for_a_split(self) -> None:
        self.responses["GetSchema"] = schemas_pb2.GetSchemaResponse(id=7).SerializeToString()
        self.client.publish("orders", json=1, schema_id=7, key="plain")
        self.client.publish("orders", "paid", key_json=1, key_schema_id=7)

        sent = [stream_pb2.PublishRequest.FromString(data) for method, data in self.requests if method == "Publish"]
        self.assertEqual([request.timeout_ms for request in sent], [2_000, 0])
