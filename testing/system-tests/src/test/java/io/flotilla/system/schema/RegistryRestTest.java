package io.flotilla.system.schema;

import static io.flotilla.system.schema.RestRegistry.json;
import static io.flotilla.system.schema.RestRegistry.schema;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.config.HttpApiConfig;
import io.flotilla.server.http.Route;
import io.flotilla.server.http.api.HttpApi;
import io.flotilla.testkit.FlotillaCluster;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The schema registry's REST API on one node. */
class RegistryRestTest {
    private static final String STRING = "\"string\"";
    private static final String A = "{'name':'a','type':'int'}";
    private static final String B = "{'name':'b','type':'int'}";
    private static final String OPTIONAL_A = "{'name':'a','type':'int','default':0}";
    private static final String OPTIONAL_B = "{'name':'b','type':'int','default':0}";

    @RegisterExtension
    static final FlotillaCluster CLUSTER = FlotillaCluster.inProcess().withConfig("http.api.enable", "true");

    private final RestRegistry registry = new RestRegistry(CLUSTER.httpAddress(1));

    @Test
    void aRegisteredSchemaIsFoundBySubjectIdGuidAndContent() {
        String text = record("Found", A);
        JsonNode registered = registry.ok("POST", "/subjects/a%2Fb%20c/versions?normalize=False", avro(text));
        String byId = "/schemas/ids/" + registered.get("id");

        JsonNode version = registry.get("/subjects/a%2Fb%20c/versions/latest?deleted=False&unknown=1");

        assertThat(version.get("subject").asText()).isEqualTo("a/b c");
        assertThat(version.properties()).containsAll(registered.properties());
        assertThat(json(version.get("schema").asText())).isEqualTo(json(text));
        assertThat(registry.get("/subjects/a%2Fb%20c/versions/1/schema")).isEqualTo(json(text));
        assertThat(registry.get(byId + "/schema")).isEqualTo(json(text));
        assertThat(registry.get(byId + "?subject=").get("schema")).isEqualTo(version.get("schema"));
        assertThat(registry.get("/schemas/guids/" + version.get("guid").asText())
                        .get("id"))
                .isEqualTo(version.get("id"));
        assertThat(registry.get(byId + "/subjects")).isEqualTo(json("['a/b c']"));
        assertThat(registry.get(byId + "/versions")).isEqualTo(json("[{'subject':'a/b c','version':1}]"));
        assertThat(registry.get("/subjects/?subjectPrefix=:*:a%2Fb+")).isEqualTo(json("['a/b c']"));
        ObjectNode saved = avro("\uFEFF" + json(text).toPrettyString().replace("\n", "\r\n"));
        saved.set("unknown", json("{'schema':[1]}"));
        assertThat(registry.ok("POST", "/subjects/:.:a%2Fb%20c", saved)).isEqualTo(version);
    }

    @ParameterizedTest
    @CsvSource({"BACKWARD, at", "FORWARD, at", "FULL, at", "BACKWARD, other"})
    void aUnitCannotChangeByWayOfAVersionWithoutOne(String level, String between) {
        String subject = "unit-" + level + "-" + between;
        String versions = "/subjects/" + subject + "/versions";
        registry.ok("PUT", "/config/" + subject, json("{'compatibility':'" + level + "'}"));
        registry.register(subject, time("at", "millis"));
        registry.register(subject, time(between, "none"));

        assertThat(registry.fails(409, "POST", versions, avro(time("at", "micros"))))
                .contains("version 1", "Event.at", "micros", "millis", "--compatibility NONE");
        assertThat(registry.ok("POST", "/compatibility" + versions + "/latest", avro(time("at", "micros"))))
                .hasToString("{\"is_compatible\":false}");
        registry.register(subject, time("at", "millis").replace("0", "1"));
    }

    @Test
    void aChangeOfAUnitThatWasAllowedBlocksNoLaterVersion() {
        registry.ok("PUT", "/config/forced-unit", json("{'compatibility':'NONE'}"));
        registry.register("forced-unit", time("at", "millis"));
        registry.register("forced-unit", time("at", "micros"));
        registry.ok("PUT", "/config/forced-unit", json("{'compatibility':'BACKWARD'}"));

        registry.register("forced-unit", time("at", "micros").replace("0", "1"));
    }

    private static String time(String field, String unit) {
        String type = unit.equals("none") ? "'long'" : "{'type':'long','logicalType':'timestamp-" + unit + "'}";
        return record("Event", "{'name':'" + field + "','type':" + type + ",'default':0}");
    }

    /** Version 1 has field a. Version 2 makes it optional, and adds the optional field b. */
    @ParameterizedTest
    @CsvSource({
        "NONE,                true,  true,  true,  true",
        "BACKWARD,            true,  true,  true,  false",
        "BACKWARD_TRANSITIVE, false, true,  true,  false",
        "FORWARD,             true,  true,  false, true",
        "FORWARD_TRANSITIVE,  true,  false, false, true",
        "FULL,                true,  true,  false, false",
        "FULL_TRANSITIVE,     false, false, false, false"
    })
    void eachLevelAdmitsItsChanges(String level, boolean requiresB, boolean dropsA, boolean widensA, boolean addsC) {
        List<String> changes = List.of(
                record("R", A, B),
                record("R", OPTIONAL_B),
                record("R", A.replace("int", "long")),
                record("R", A, "{'name':'c','type':'int'}"));
        List<Boolean> expected = List.of(requiresB, dropsA, widensA, addsC);
        for (int i = 0; i < changes.size(); i++) {
            String subject = level + i;
            String versions = "/subjects/" + subject + "/versions";
            registry.ok("PUT", "/config/" + subject, json("{'compatibility':'" + level + "'}"));
            registry.register(subject, record("R", A));
            registry.register(subject, record("R", OPTIONAL_A, OPTIONAL_B));

            JsonNode check = registry.ok("POST", "/compatibility" + versions + "?verbose=True", avro(changes.get(i)));

            assertThat(check.get("is_compatible").asBoolean())
                    .as(changes.get(i))
                    .isEqualTo(expected.get(i));
            assertThat(check.get("messages").isEmpty()).isEqualTo(expected.get(i));
            assertThat(registry.send("POST", versions, avro(changes.get(i))).statusCode())
                    .isEqualTo(expected.get(i) ? 200 : 409);
        }
    }

    @Test
    void aSchemaIsComparedWithOneVersion() {
        registry.register("one", record("R", A));
        registry.register("one", record("R", A, OPTIONAL_B));
        String versions = "/compatibility/subjects/one/versions/";

        assertThat(registry.ok("POST", versions + "latest", avro(record("R", B))))
                .isEqualTo(json("{'is_compatible':true}"));
        assertThat(registry.ok("POST", versions + "1", avro(record("R", B))))
                .isEqualTo(json("{'is_compatible':false}"));
        registry.fails(40402, "POST", versions + "3", avro(STRING));
    }

    @Test
    void theFirstSchemaOfASubjectIsCompatibleWithItsLatestVersion() {
        String versions = "/compatibility/subjects/first/versions/";

        assertThat(registry.ok("POST", versions + "latest", avro(STRING))).isEqualTo(json("{'is_compatible':true}"));
        registry.fails(40401, "POST", versions + "1", avro(STRING));
    }

    @Test
    void aReferencedVersionCannotBeDeleted() {
        registry.register("item", record("Item", A));
        ObjectNode order = avro(record("Order", "{'name':'item','type':'Item'}"));
        registry.fails(42201, "POST", "/subjects/order/versions", order);
        order.set("references", json("[{'name':'Item','subject':'item','version':-1}]"));

        int id =
                registry.ok("POST", "/subjects/order/versions", order).get("id").asInt();

        assertThat(registry.get("/schemas/ids/" + id).get("references"))
                .isEqualTo(json("[{'name':'Item','subject':'item','version':1}]"));
        assertThat(registry.get("/subjects/item/versions/1/referencedby")).isEqualTo(json("[" + id + "]"));
        registry.fails(42206, "DELETE", "/subjects/item/versions/1", "");
        registry.fails(42206, "DELETE", "/subjects/item", "");
        registry.ok("DELETE", "/subjects/order", "");
        assertThat(registry.ok("DELETE", "/subjects/item", "")).isEqualTo(json("[1]"));
    }

    @Test
    void aSoftDeletionHidesAndAPermanentOneRemoves() {
        int id = registry.register("gone", record("Gone", A));
        registry.register("gone", record("Gone", A, OPTIONAL_B));
        registry.fails(40407, "DELETE", "/subjects/gone/versions/1?permanent=true", "");
        registry.fails(40405, "DELETE", "/subjects/gone?permanent=true", "");

        assertThat(registry.ok("DELETE", "/subjects/gone/versions/1", "").asInt())
                .isEqualTo(1);
        registry.fails(40406, "DELETE", "/subjects/gone/versions/1", "");
        registry.fails(40402, "GET", "/subjects/gone/versions/1", "");
        assertThat(registry.get("/subjects/gone/versions")).isEqualTo(json("[2]"));
        assertThat(registry.get("/subjects/gone/versions?deleted=true")).isEqualTo(json("[1,2]"));
        assertThat(registry.get("/subjects/gone/versions?deletedOnly=true")).isEqualTo(json("[1]"));
        assertThat(registry.get("/subjects/gone/versions/1?deleted=true")
                        .get("deleted")
                        .asBoolean())
                .isTrue();

        assertThat(registry.ok("DELETE", "/subjects/gone", "")).isEqualTo(json("[2]"));
        registry.fails(40404, "DELETE", "/subjects/gone", "");
        registry.fails(40401, "GET", "/subjects/gone/versions", "");
        assertThat(registry.get("/subjects?subjectPrefix=gone")).isEmpty();
        assertThat(registry.get("/subjects?subjectPrefix=gone&deletedOnly=true"))
                .isEqualTo(json("['gone']"));
        assertThat(registry.get("/schemas/ids/" + id).has("schema")).isTrue();

        assertThat(registry.ok("DELETE", "/subjects/gone?permanent=true", "")).isEqualTo(json("[1,2]"));
        assertThat(registry.get("/subjects?subjectPrefix=gone&deleted=true")).isEmpty();
        registry.fails(40403, "GET", "/schemas/ids/" + id, "");
    }

    @Test
    void aSubjectFollowsTheDefaultLevelUntilItHasItsOwn() {
        registry.fails(40408, "GET", "/config/own", "");
        assertThat(registry.ok("PUT", "/config", json("{'compatibility':'full'}")))
                .isEqualTo(json("{'compatibility':'FULL'}"));
        assertThat(registry.get("/config/own?defaultToGlobal=true")).isEqualTo(level("FULL"));
        assertThat(registry.ok("DELETE", "/config", "")).isEqualTo(level("FULL"));
        assertThat(registry.get("/config")).isEqualTo(level("BACKWARD"));

        registry.ok("PUT", "/config/own", json("{'compatibility':'NONE'}"));
        registry.ok("PUT", "/config/own", json("{'normalize':true}"));

        assertThat(registry.get("/config/own")).isEqualTo(level("NONE"));
        assertThat(registry.get("/subjects?subjectPrefix=own&deleted=true")).isEmpty();
        assertThat(registry.ok("DELETE", "/config/own", "")).isEqualTo(level("NONE"));
        registry.fails(40401, "DELETE", "/config/own", "");
    }

    @Test
    void aReadOnlySubjectRefusesChanges() {
        registry.register("frozen", STRING);
        registry.fails(40409, "GET", "/mode/frozen", "");
        assertThat(registry.get("/mode")).isEqualTo(mode("READWRITE"));

        assertThat(registry.ok("PUT", "/mode/frozen", mode("READONLY"))).isEqualTo(mode("READONLY"));

        registry.fails(42205, "POST", "/subjects/frozen/versions", avro("\"bytes\""));
        registry.fails(42205, "DELETE", "/subjects/frozen", "");
        assertThat(registry.ok("DELETE", "/mode/frozen", "")).isEqualTo(mode("READONLY"));
        registry.register("frozen", "\"bytes\"");
    }

    @Test
    void anImportKeepsItsIdAndVersion() {
        String versions = "/subjects/imported/versions";
        ObjectNode imported = avro(record("Imported", A)).put("id", 42).put("version", 7);
        registry.register("imported", STRING);
        registry.fails(42205, "POST", versions, imported);
        registry.fails(42205, "PUT", "/mode/imported?force=False", mode("IMPORT"));
        registry.ok("PUT", "/mode/imported?force=True", mode("IMPORT"));

        JsonNode first = registry.ok("POST", versions, imported);

        assertThat(registry.ok("POST", versions, imported)).isEqualTo(first);
        assertThat(registry.get("/schemas/ids/42/versions")).isEqualTo(json("[{'subject':'imported','version':7}]"));
        registry.fails(42205, "POST", versions, avro("\"long\"").put("id", 42).put("version", 8));
        registry.fails(42205, "POST", versions, avro("\"long\""));
    }

    /** Confluent's registry stores such a name unless it is told to validate new schemas. */
    @Test
    void anImportedSchemaWithAnInvalidNameIsUsableAndCanEvolve() {
        String field = "{'name':'order-id','type':'int'}";
        String text = record("Legacy", field);
        String versions = "/subjects/legacy-value/versions";
        assertThat(registry.fails(42201, "POST", versions, avro(text))).contains("order-id");
        registry.ok("PUT", "/mode/legacy-value", mode("IMPORT"));

        registry.ok("POST", versions, avro(text).put("id", 43).put("version", 1));

        registry.ok("PUT", "/mode/legacy-value?force=true", mode("READWRITE"));
        assertThat(registry.get("/schemas/ids/43").get("schema").asText()).isEqualTo(text);
        assertThat(registry.register("legacy-value", text)).isEqualTo(43);
        assertThat(registry.ok("POST", "/subjects/legacy-value", avro(text))
                        .get("id")
                        .asInt())
                .isEqualTo(43);
        assertThat(registry.ok("POST", "/compatibility" + versions, avro(text))
                        .get("is_compatible")
                        .asBoolean())
                .isTrue();
        assertThat(registry.register("legacy-value", record("Legacy", field, OPTIONAL_A)))
                .isNotEqualTo(43);
        registry.register("valid-value", record("Legacy"));
        registry.fails(42201, "POST", "/subjects/valid-value/versions", avro(text));
    }

    /** Also confluentinc/schema-registry#4420, in which a restart revives a deleted schema. */
    @Test
    void anotherClusterGivesASchemaTheSameIdEvenAfterItsDeletion() {
        String text = record("Shared", A);
        int id = registry.register("here", text);
        try (FlotillaCluster cluster = FlotillaCluster.inProcess()
                .withConfig("http.api.enable", "true")
                .start()) {
            RestRegistry other = new RestRegistry(cluster.httpAddress(1));
            other.register("kept", STRING);
            assertThat(other.register("there", text)).isEqualTo(id);
            other.ok("DELETE", "/subjects/there", "");
            other.ok("DELETE", "/subjects/there?permanent=true", "");

            cluster.stop(1);
            cluster.restart(1);

            assertThat(other.get("/subjects?deleted=true")).isEqualTo(json("['kept']"));
            other.fails(40403, "GET", "/schemas/ids/" + id, "");
            assertThat(other.register("again", text)).isEqualTo(id);
        }
    }

    @Test
    void protobufIsReturnedAsTextOrAsADescriptor() throws Exception {
        String text = "syntax = \"proto3\"; message Either { int32 a = 1; }";
        JsonNode id = registry.ok("POST", "/subjects/either/versions", schema("PROTOBUF", text))
                .get("id");

        String descriptor = registry.get("/schemas/ids/" + id + "?format=serialized")
                .get("schema")
                .asText();

        assertThat(FileDescriptorProto.parseFrom(Base64.getDecoder().decode(descriptor))
                        .getMessageType(0)
                        .getName())
                .isEqualTo("Either");
        JsonNode found = registry.ok("POST", "/subjects/either", schema("PROTOBUF", descriptor));
        assertThat(found.get("id")).isEqualTo(id);
        assertThat(found.get("schemaType").asText()).isEqualTo("PROTOBUF");
        assertThat(found.get("schema").asText()).contains("message Either");
    }

    /** Confluent's serializers send no reference for these imports: redpanda-data/redpanda#5771. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "google/protobuf/timestamp.proto google.protobuf.Timestamp",
                "google/type/date.proto google.type.Date",
                "confluent/type/decimal.proto confluent.type.Decimal",
                "confluent/meta.proto confluent.Meta"
            })
    void standardImportsNeedNoReference(String fileAndType) {
        String[] parts = fileAndType.split(" ", -1);
        String text = "syntax = \"proto3\"; import \"%s\"; message M { %s value = 1; }".formatted(parts[0], parts[1]);

        JsonNode registered = registry.ok("POST", "/subjects/" + parts[1] + "/versions", schema("PROTOBUF", text));

        assertThat(registered.get("version").asInt()).isEqualTo(1);
    }

    @Test
    void aLongListingIsStreamedAndCanBePaged() {
        for (int i = 0; i < 6; i++) {
            String doc = Integer.toString(i).repeat(200_000);
            registry.register("long" + i / 2, "{\"type\":\"fixed\",\"name\":\"F\",\"size\":1,\"doc\":\"" + doc + "\"}");
        }

        HttpResponse<String> all = registry.send("GET", "/schemas?subjectPrefix=long&limit=-1", "");

        assertThat(all.headers().firstValue("Transfer-Encoding")).contains("chunked");
        List<JsonNode> versions = json(all.body()).valueStream().toList();
        assertThat(versions.stream().map(version -> version.get("subject").asText() + "/" + version.get("version")))
                .containsExactly("long0/1", "long0/2", "long1/1", "long1/2", "long2/1", "long2/2");
        assertThat(registry.get("/schemas?subjectPrefix=long&offset=3&limit=2"))
                .containsExactlyElementsOf(versions.subList(3, 5));
        assertThat(registry.get("/schemas?subjectPrefix=long&latestOnly=true"))
                .containsExactlyElementsOf(
                        IntStream.of(1, 3, 5).mapToObj(versions::get).toList());
        assertThat(registry.get("/subjects?subjectPrefix=long&offset=1&limit=1"))
                .isEqualTo(json("['long1']"));
        assertThat(registry.get("/subjects/long0/versions?offset=1")).isEqualTo(json("[2]"));
    }

    @Test
    void aListingOfSubjectsSpansTheCoordinatorsPages() {
        List<String> names = IntStream.range(100, 400)
                .mapToObj(i -> "many" + i + "x".repeat(1_000))
                .toList();
        names.parallelStream().forEach(name -> registry.register(name, STRING));

        assertThat(registry.get("/subjects?subjectPrefix=many").valueStream().map(JsonNode::asText))
                .containsExactlyElementsOf(names);
        assertThat(registry.get("/subjects?subjectPrefix=many&offset=299")
                        .valueStream()
                        .map(JsonNode::asText))
                .containsExactly(names.get(299));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            40401 | GET /subjects/none/versions/1         |                                       | 'none'
            40403 | GET /schemas/ids/abc                  |                                       | 'abc'
            42202 | GET /subjects/bad/versions/0          |                                       | use 1 to
            42202 | DELETE /subjects/bad/versions/first   |                                       | 'first'
            400   | GET /subjects?deleted=maybe           |                                       | use true or false
            400   | GET /subjects?offset=-1               |                                       | offset
            400   | GET /subjects/%FF/versions            |                                       | UTF-8
            42208 | GET /subjects/:.staging:a/versions    |                                       | contexts are not
            42208 | DELETE /config/:.:                    |                                       | contexts are not
            404   | GET /contexts/.staging/subjects       |                                       | Contexts
            404   | GET /associations/resources/-/orders  |                                       | associations
            404   | DELETE /config/                       |                                       | no route
            405   | PUT /subjects                         |                                       | use GET
            400   | POST /subjects/bad/versions           |                                       | the body is empty
            400   | POST /subjects/bad/versions           | {"schema":                            | ends early
            400   | POST /subjects/bad/versions           | {"schema":{"type":"int"}}             | jq -Rs
            42201 | POST /subjects/bad/versions           | {"type":"int"}                        | schema is missing
            42201 | POST /subjects/bad/versions           | {"schema":"{"}                        | Invalid schema
            42201 | POST /subjects/bad/versions           | {"schema":"a","schemaType":"XML"}     | 'XML'
            42205 | POST /subjects/bad/versions           | {"schema":"a","version":3}            | only for imports
            42205 | POST /subjects/bad/versions           | {"ruleSet":{"domainRules":[{"a":1}]}} | ruleSet
            42205 | POST /subjects/bad/versions           | {"metadata":{"sensitive":["ssn"]}}    | metadata
            42205 | PUT /config/bad                       | {"alias":"other"}                     | alias
            42203 | PUT /config/bad                       | {"compatibility":"UNSPECIFIED"}       | FULL_TRANSITIVE
            42204 | PUT /mode/bad                         | {"mode":"READONLY_OVERRIDE"}          | IMPORT
            """)
    void badInputIsRefusedByName(int code, String request, String body, String message) {
        String[] parts = request.split(" ", 2);

        assertThat(registry.fails(code, parts[0], parts[1], body == null ? "" : body))
                .contains(message);
    }

    @Test
    void emptyRuleSetsAndMetadataAreAccepted() {
        ObjectNode body = (ObjectNode) json("{'ruleSet':{'domainRules':[]},'metadata':{'tags':null},'id':-1}");

        assertThat(registry.ok("POST", "/subjects/empty/versions", body.put("schema", STRING))
                        .has("id"))
                .isTrue();
    }

    @Test
    void propertiesMakeAVersionAndPassToTheNext() {
        String subject = "/subjects/owned";
        String versions = subject + "/versions";
        String first = record("Owned", A);
        String second = record("Owned", A, OPTIONAL_B);
        JsonNode plain = registry.ok("POST", versions, avro(first));
        JsonNode owned = registry.ok("POST", versions, described(first, "{'properties':{'owner':'shop','tier':1}}"));
        JsonNode metadata = json("{'properties':{'owner':'shop','tier':'1'}}");

        assertThat(owned.get("version").asInt()).isEqualTo(2);
        assertThat(owned.get("id")).isNotEqualTo(plain.get("id"));
        assertThat(owned.get("guid")).isNotEqualTo(plain.get("guid"));
        assertThat(registry.get(versions + "/1").has("metadata")).isFalse();
        assertThat(registry.get(versions + "/2").get("metadata")).isEqualTo(metadata);
        assertThat(registry.get("/schemas/ids/" + owned.get("id")).get("metadata"))
                .isEqualTo(metadata);
        ObjectNode reordered = described(first, "{'properties':{'tier':'1','owner':'shop'}}");
        assertThat(registry.ok("POST", versions, reordered)).isEqualTo(owned);
        assertThat(registry.ok("POST", "/subjects/also-owned/versions", reordered)
                        .get("id"))
                .isEqualTo(owned.get("id"));
        assertThat(registry.ok("POST", subject, avro(first)).get("id")).isEqualTo(plain.get("id"));
        registry.fails(40403, "POST", subject, described(first, "{'properties':{'owner':'other'}}"));

        // redpanda-data/redpanda#23038: .NET sends null for no metadata.
        JsonNode inherited = registry.ok("POST", versions, described(second, "null"));
        assertThat(registry.get(versions + "/3").get("metadata")).isEqualTo(metadata);
        assertThat(registry.ok("POST", versions, avro(second))).isEqualTo(inherited);
        assertThat(registry.ok("POST", subject, avro(second)).get("id")).isEqualTo(inherited.get("id"));

        registry.ok("POST", versions, described(second, "{}"));
        assertThat(registry.get(versions + "/4").has("metadata")).isFalse();
    }

    @Test
    void confluentsVersionPropertyFollowsTheVersionAndHidesNone() {
        String versions = "/subjects/stamped/versions";
        String first = record("Stamped", A);
        JsonNode stamped = registry.ok("POST", versions, described(first, "{'properties':{'confluent:version':'0'}}"));
        registry.register("stamped", record("Stamped", A, OPTIONAL_B));

        assertThat(registry.get(versions + "/2").get("metadata"))
                .isEqualTo(json("{'properties':{'confluent:version':'2'}}"));
        assertThat(registry.ok("POST", versions, avro(first))).isEqualTo(stamped);
    }

    @Test
    void propertiesAreBounded() {
        String large = "{'properties':{'a':'" + "x".repeat(64 << 10) + "'}}";

        assertThat(registry.fails(42201, "POST", "/subjects/bad/versions", described(STRING, large)))
                .contains("65536");
        registry.fails(400, "POST", "/subjects/bad/versions", described(STRING, "{'properties':{'a':[]}}"));
    }

    @Test
    void theServerDescribesItself() {
        String clusterId = registry.get("/v1/cluster").get("cluster_id").asText();

        assertThat(registry.get("/v1/metadata/id")
                        .at("/scope/clusters/kafka-cluster")
                        .asText())
                .isNotEmpty()
                .isEqualTo(clusterId);
        assertThat(registry.get("/v1/metadata/version").get("version").asText()).matches("\\d+\\.\\d+\\.\\d+");
    }

    private static ObjectNode described(String text, String metadata) {
        return avro(text).set("metadata", json(metadata));
    }

    @Test
    void largeAndDeepBodiesAreRefused() {
        String versions = "/subjects/large/versions";
        assertThat(registry.fails(42201, "POST", versions, avro(STRING + " ".repeat(2 << 20))))
                .contains("1048576");
        assertThat(registry.fails(413, "POST", versions, avro(" ".repeat(5 << 20))))
                .contains("4194304");
        registry.fails(400, "POST", versions, "{\"unknown\":" + "[".repeat(100_000));
    }

    @Test
    void everyRouteRefusesOtherOrigins() {
        var api = new HttpApi(new HttpApiConfig(true, Set.of(), 2), true, Runnable::run, new SystemClock());
        for (Route route : api.registryRoutes()) {
            String path = route.path().replaceAll("\\{\\w+}", "1");
            assertThat(registry.fails(403, route.method(), path, "", "Origin", "http://127.0.0.1:1"))
                    .contains("cross-origin");
        }
    }

    @Test
    void theContentTypeIsTheRegistrysUnlessOnlyJsonIsAccepted() {
        assertThat(registry.send("GET", "/schemas/types", "").headers().firstValue("Content-Type"))
                .contains("application/vnd.schemaregistry.v1+json");
        assertThat(registry.send("GET", "/contexts", "", "Accept", "application/json")
                        .headers()
                        .firstValue("Content-Type"))
                .contains("application/json");
    }

    private static String record(String name, String... fields) {
        return json("{'type':'record','name':'" + name + "','fields':[" + String.join(",", fields) + "]}")
                .toString();
    }

    private static ObjectNode avro(String text) {
        return schema("AVRO", text);
    }

    private static JsonNode level(String level) {
        return json("{'compatibilityLevel':'" + level + "'}");
    }

    private static JsonNode mode(String mode) {
        return json("{'mode':'" + mode + "'}");
    }
}
