package io.flotilla.system.schema;

import static io.flotilla.system.support.Subjects.avro;
import static io.flotilla.system.support.Subjects.reference;
import static io.flotilla.system.support.Subjects.schema;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.flotilla.client.NewTopic;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.client.internal.security.Secret;
import io.flotilla.client.internal.security.StoreFile;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.DeleteSchemasRequest;
import io.flotilla.proto.v1.GetSchemaRequest;
import io.flotilla.proto.v1.LookUpSchemaRequest;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.system.security.CertificateAuthority;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.system.support.InProcessCommand;
import io.flotilla.system.support.Subjects;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A mirror copies the registry of a Flotilla source, and a {@link MockRegistry}. Each test has a new target. */
@Tag("slow")
class RegistryMirrorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String USES_MONEY = "'references':[{'name':'Money','subject':'shop/money 1','version':1}]";

    @RegisterExtension
    static final InProcessCluster SOURCE = InProcessCluster.ofNodes(1, Map.of("http.api.enable", "true"));

    @TempDir
    Path folder;

    private MockRegistry registry;
    private InProcessCluster target;
    private Subjects here;

    @BeforeAll
    static void createTopics() {
        Stream.of("orders", "stock", "_schemas").forEach(name -> SOURCE.createTopic(new NewTopic(name, 1, 1)));
    }

    @BeforeEach
    void startTarget() throws IOException {
        registry = new MockRegistry();
        target = InProcessCluster.ofNodes(1, Map.of("mirror.credentials.dir", folder.toString()))
                .start();
        here = new Subjects(target.admin().schemas());
    }

    @AfterEach
    void stop() {
        registry.close();
        target.close();
    }

    @Test
    void copyOfAFlotillaRegistryIsEqualAndReadOnlyUntilItsTopicIsPromoted() {
        var source = new Subjects(SOURCE.admin().schemas());
        source.setLevel("", Compatibility.COMPATIBILITY_NONE);
        source.register("z/sku.proto", schema(SchemaType.SCHEMA_TYPE_PROTOBUF, "syntax='proto3'; message Sku {}"));
        source.register(
                "stock-value",
                schema(
                        SchemaType.SCHEMA_TYPE_PROTOBUF,
                        "syntax='proto3'; import 'sku.proto'; message Stock { Sku sku = 1; }",
                        reference("sku.proto", "z/sku.proto", 1)));
        source.register("orders-key", schema(SchemaType.SCHEMA_TYPE_JSON, "{'type':'string'}"));
        source.importAs("orders-value", 7, avro("'int'"));
        int id = source.register("orders-value", avro("'long'"));
        source.delete("orders-value", 1);
        source.setLevel("orders-value", Compatibility.COMPATIBILITY_BACKWARD_TRANSITIVE);
        assertThat(run(0, "--check", "--source-bootstrap-server", SOURCE.address(1)))
                .contains("the topic __flotilla_schemas, but", "the topic _schemas, but", "add --source-registry");

        assertThat(create("http://" + SOURCE.layout().http(1))).doesNotContain("__flotilla_schemas");
        await(here::facts, source.facts());
        assertThat(here.register("orders-value", avro("{'type':'long'}"))).isEqualTo(id);
        var lookUp = LookUpSchemaRequest.newBuilder().setSubject("orders-value").setSchema(avro("'long'"));
        assertThat(here.admin().lookUp(lookUp.build()).getId()).isEqualTo(id);
        assertReadOnly("orders-value");
        assertThatThrownBy(() -> here.delete("orders-value", 2)).hasMessageContaining("read-only");

        source.register("orders-value", avro("'float'"));
        source.delete("orders-key", 1);
        await(here::facts, source.facts());

        source.setLevel("orders-value", Compatibility.COMPATIBILITY_NONE);
        run(0, "--promote", "--topics", "orders");
        assertThat(here.facts()).isEqualTo(source.facts());
        here.register("orders-value", avro("'string'"));
        assertReadOnly("stock-value");
        source.purge("orders-value");
        source.register("later", avro("'int'"));
        await(() -> versions("later").isEmpty(), false);
        assertThat(versions("orders-value")).startsWith("1:7x 2:" + id + " 3:");

        assertThat(run(0, "--promote")).contains("its modes are not copied");
        here.register("stock-value", avro("'string'"));
        here.register("later", avro("'string'"));
        source.register("later", avro("'long'"));
        assertThat(run(1, "--promote"))
                .contains("subject later: the source's version 2 is not here", "--accept schemas:later");
    }

    @Test
    void followsChangesWithoutReadingSchemasAgain() throws IOException {
        registry.add("shop/money 1", "{'type':'fixed','name':'Money','size':8}", "");
        registry.add("orders-value", "['null','Money']", USES_MONEY + ",'guid':'00000000-0000-0000-0000-000000000002'");
        registry.add("orders-value", "'string'", "");
        registry.softDelete("orders-value", 2);
        registry.levels.put("orders-value", "NONE");
        create(registry.url() + "/");

        await(() -> versions("orders-value"), "1:2 2:3x");
        await(() -> here.facts().get("compatibility orders-value"), "COMPATIBILITY_NONE");
        var guid = GetSchemaRequest.newBuilder().setGuid("00000000-0000-0000-0000-000000000002");
        assertThat(here.admin().get(guid.build()).getId()).isEqualTo(2);
        awaitRound();
        registry.requests.clear();
        awaitRound();
        assertThat(registry.requests).allMatch(path -> path.matches("/subjects|/config|/subjects/[^/]+/versions"));

        registry.add("orders-value", "{'type':'record','name':'R','fields':[{'name':'order-id','type':'int'}]}", "");
        registry.softDelete("orders-value", 1);
        registry.purge("shop/money 1");
        await(() -> versions("orders-value") + " and " + versions("shop/money 1"), "1:2x 2:3x 3:4 and 1:1x");
        assertThat(describe()).contains("Source registry: " + registry.url()).doesNotContain("BLOCKING");

        run(0, "--delete", "--force");
        here.register("orders-value", avro("'string'"));
    }

    @Test
    void schemasThatCannotBeImportedStopNoOthersAndBlockThePromotion() throws IOException {
        here.importAs("local", 1, avro("'boolean'"));
        here.register("shop/money 1", avro("{'type':'fixed','name':'Money','size':4}"));
        registry.add("taken", "'int'", "");
        registry.add("taken", "'long'", "");
        registry.add("shop/money 1", "{'type':'fixed','name':'Money','size':8}", "");
        registry.add("user", "['null','Money']", USES_MONEY);
        registry.add("ruled", "'string'", "'ruleSet':{'domainRules':[{'name':'encrypt'}]}");
        registry.add(":.prod:orders-value", "'string'", "");
        registry.add("broken", "{", "");
        registry.add("orders-value", "'bytes'", "'ruleSet':null,'metadata':{'sensitive':['ssn']}");
        registry.levels.put("", "FULL");
        create(registry.url());

        awaitDescribed(
                "subject taken: version 1: id 1 belongs to another schema",
                "subject shop/money 1: it exists here with other versions",
                "subject user: version 1 references version 1 of subject shop/money 1, which is not copied",
                "subject ruled: version 1 has a rule set",
                "contexts are not supported",
                "subject broken: version 1: ",
                "its default is FULL, but the subjects that are not copies have BACKWARD");
        assertThat(versions("taken") + " and " + versions("orders-value")).isEqualTo("2:2 and 1:8");
        assertThat(here.facts()).doesNotContainKeys("schema user 1", "schema ruled 1", "compatibility ");

        here.purge("shop/money 1");
        await(() -> versions("user"), "1:4");
        assertThat(run(1, "--promote"))
                .contains("--accept schemas:taken", "not promoted")
                .doesNotContain("schemas:user");
        assertReadOnly("orders-value");
        assertThat(run(0, "--promote", "--accept", "schemas"))
                .contains("Accepted: schemas:ruled", "the metadata of its versions");
    }

    @Test
    void recordSubjectsKeepTheirPropertiesAndArePromotedWithTheirTopic() throws IOException {
        registry.add("orders-shop.Paid", "'int'", "'metadata':{'properties':{'owner':'shop'}}");
        registry.add("orders-shop.Paid", "{'type':'int'}", "'metadata':{'properties':{'owner':'sales'}}");
        registry.add("orders-eu-shop.Paid", "'long'", "");
        registry.add("stock-value", "'bytes'", "'metadata':{'properties':{'owner':'depot'}}");
        here.importAs("stock-value", 4, avro("'bytes'")); // as 1.1.0 copied it
        create(registry.url());

        await(() -> versions("orders-shop.Paid") + " " + versions("orders-eu-shop.Paid"), "1:1 2:2 1:3");
        assertThat(here.facts().get("schema orders-shop.Paid 1")).contains("owner", "\"shop\"");
        assertThat(here.facts().get("schema orders-shop.Paid 2")).contains("owner", "sales");
        run(0, "--promote", "--topics", "orders");
        here.register("orders-shop.Paid", avro("'long'"));
        assertReadOnly("orders-eu-shop.Paid");
        assertThat(run(0, "--promote")).contains("subject stock-value", "the metadata of its versions");
        assertThat(versions("stock-value")).isEqualTo("1:4");
    }

    @Test
    void promotionMissesNoVersionThatIsSoftDeletedAtOnce() throws IOException {
        registry.add("orders-value", "'int'", "");
        create(registry.url());
        await(() -> versions("orders-value"), "1:1");
        awaitRound();
        // The promotion reads the level after the lists, so only its second comparison can find version 2.
        registry.faults.put("/config/orders-value", exchange -> {
            registry.faults.clear();
            registry.add("orders-value", "'long'", "");
            registry.softDelete("orders-value", 2);
            MockRegistry.respond(exchange, 200, "{\"compatibilityLevel\":\"NONE\"}");
        });

        assertThat(run(1, "--promote"))
                .contains("the source's version 2 is not here", "level of a subject without versions is not copied");
    }

    /** The source loses its registry, and counts again, as in confluentinc/schema-registry#1975. */
    @Test
    void copiesOutliveTheSourcesRegistry() throws IOException {
        registry.setLastId(19);
        registry.add("orders-value", "'int'", "");
        registry.add("stock-value", "'long'", "");
        create(registry.url());
        await(() -> versions("orders-value") + versions("stock-value"), "1:201:21");

        run(0, "--pause");
        registry.purge("orders-value");
        registry.purge("stock-value");
        run(0, "--resume");
        awaitDescribed("it lists no subjects, so the 2 copies here are kept");
        assertThat(versions("orders-value")).isEqualTo("1:20");

        registry.setLastId(20);
        registry.add("stock-value", "'string'", "");
        registry.setLastId(23);
        registry.add("orders-value", "'int'", "");
        assertThat(run(1, "--promote")).contains("version 1 has schema 20 here", "version 1 has schema 21 here");
        assertThat(here.admin()
                        .get(GetSchemaRequest.newBuilder().setId(21).build())
                        .getSchema())
                .isEqualTo(avro("'long'"));
        assertThat(versions("orders-value")).isEqualTo("1:20x");

        here.admin()
                .delete(DeleteSchemasRequest.newBuilder()
                        .setSubject("orders-value")
                        .setPermanent(true)
                        .build());
        await(() -> versions("orders-value"), "1:24");
    }

    @Test
    void badResponsesAreBoundedAndAForcedPromotionNeedsNoRegistry() throws IOException {
        List<String> bad = List.of("endless", "html", "moved", "nested", "proxied", "trickle");
        for (String subject : bad) {
            registry.add(subject, "'int'", "");
        }
        registry.add("working", "'int'", "");
        registry.faults.put("/subjects/endless/versions/1", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write(new byte[1 << 16]);
            }
        });
        registry.faults.put("/subjects/html/versions", exchange -> MockRegistry.respond(exchange, 200, "<html>"));
        registry.faults.put("/subjects/moved/versions", exchange -> {
            exchange.getResponseHeaders().add("Location", registry.url() + "/elsewhere");
            MockRegistry.respond(exchange, 302, "moved");
        });
        registry.faults.put(
                "/subjects/nested/versions", exchange -> MockRegistry.respond(exchange, 200, "[".repeat(100_000)));
        registry.faults.put("/subjects/proxied/versions", exchange -> MockRegistry.respond(exchange, 404, "Not Found"));
        registry.faults.put("/subjects/trickle/versions", exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write(' ');
                exchange.getResponseBody().flush();
                LockSupport.parkNanos(100_000_000);
            }
        });
        create(registry.url());

        awaitDescribed(
                "endless/versions/1?deleted=true: the response has more than 4194304 bytes",
                "html/versions: the response is not JSON",
                "moved/versions: status 302; redirects are not followed",
                "nested/versions: the response is not JSON",
                "proxied/versions: status 404",
                "trickle/versions: no response within 15000 ms");
        assertThat(versions("working")).isEqualTo("1:7");
        assertThat(registry.requests).doesNotContain("/elsewhere");

        registry.close();
        awaitDescribed("--accept error:schemas\n");
        assertThat(run(
                        1,
                        "--check",
                        "--source-bootstrap-server",
                        SOURCE.address(1),
                        "--source-registry",
                        registry.url()))
                .contains("BLOCKING --source-registry", "Connection refused");
        assertThat(run(1, "--promote", "--topics", "orders")).contains("not promoted", "--accept error:schemas");
        assertThat(run(0, "--promote", "--force")).contains("later records, topics, schemas and offsets");
        here.register("working", avro("'long'"));
    }

    @Test
    void credentialsComeFromTheFileAndGoOnlyToTheRegistryThatItNames() throws Exception {
        var authority = new CertificateAuthority(folder.resolve("ca"));
        var store = new StoreFile(
                StoreFile.KEYSTORE,
                authority.issueNode(1, "127.0.0.1", 1).toString(),
                "PEM",
                new Secret(""),
                new Secret(""));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(new KeyManager[] {new KeyMaterial(store, store, (chain, trust) -> {}).keyManager()}, null, null);
        HttpsServer server = HttpsServer.create();
        server.setHttpsConfigurator(new HttpsConfigurator(tls));
        try (var secure = new MockRegistry(server)) {
            secure.add("orders-value", "'int'", "");
            assertThat(tryCreate(1, secure.url().replace("//", "//mirror:s3cret@")))
                    .contains("basic.auth.user.info")
                    .doesNotContain("s3cret");
            assertThat(tryCreate(1, secure.url())).contains("certification path");
            Files.write(
                    folder.resolve("old.properties"),
                    List.of(
                            "bootstrap.servers=" + SOURCE.address(1),
                            "schema.registry.url=" + secure.url() + "/",
                            "basic.auth.credentials.source=USER_INFO",
                            "basic.auth.user.info=mirror:s3cret",
                            "schema.registry.ssl.truststore.type=PEM",
                            "schema.registry.ssl.truststore.location=" + authority.ca()));
            assertThat(tryCreate(1, registry.url())).contains("only to the registries in schema.registry.url");
            assertThat(registry.requests).isEmpty();
            secure.faults.put(
                    "/subjects", exchange -> MockRegistry.respond(exchange, 401, "{\"message\":\"Unauthorized\"}"));
            assertThat(tryCreate(1, secure.url()))
                    .contains("status 401: Unauthorized", "old.properties")
                    .doesNotContain("s3cret");
            secure.faults.clear();

            create(secure.url());

            await(() -> versions("orders-value"), "1:1");
            assertThat(secure.authorizations).containsExactly("Basic bWlycm9yOnMzY3JldA==");
            assertThat(target.log()).noneMatch(line -> line.contains("s3cret"));
            run(0, "--alter", "--source-registry", "");
            here.register("orders-value", avro("'long'"));
        }
    }

    private void assertReadOnly(String subject) {
        assertThatThrownBy(() -> here.setLevel(subject, Compatibility.COMPATIBILITY_FULL))
                .hasMessageContaining("read-only while mirror");
    }

    /** As VERSION:ID, with an x if it is soft-deleted. */
    private String versions(String subject) {
        return here.admin().describe(subject).getSubject().getVersionsList().stream()
                .map(version -> version.getVersion() + ":" + version.getId() + (version.getDeleted() ? "x" : ""))
                .collect(Collectors.joining(" "));
    }

    /** Returns once a whole round has begun and ended. */
    private void awaitRound() {
        int rounds = Collections.frequency(List.copyOf(registry.requests), "/subjects");
        Await.until("a round", TIMEOUT, () -> Collections.frequency(registry.requests, "/subjects") >= rounds + 2);
    }

    private static <T> void await(Supplier<T> actual, T expected) {
        poll().ignoreExceptionsInstanceOf(FlotillaException.class).until(actual::get, found -> expected.equals(found));
    }

    private void awaitDescribed(String... parts) {
        poll().until(this::describe, output -> Stream.of(parts).allMatch(output::contains));
    }

    /** A round of the mirror takes seconds, and a poll many requests. */
    private static ConditionFactory poll() {
        return Awaitility.await()
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(250))
                .atMost(TIMEOUT);
    }

    private String describe() {
        return run(0, "--describe");
    }

    private String create(String url) {
        return tryCreate(0, url);
    }

    private String tryCreate(int code, String url) {
        return run(code, "--create", "--source-bootstrap-server", SOURCE.address(1), "--source-registry", url);
    }

    private String run(int code, String... options) {
        var result = InProcessCommand.run(
                "mirror",
                target.address(1),
                Stream.concat(Stream.of("--name", "old"), Stream.of(options)).toArray(String[]::new));
        assertThat(result.code()).as("%s", result.output()).isEqualTo(code);
        return result.output();
    }
}
