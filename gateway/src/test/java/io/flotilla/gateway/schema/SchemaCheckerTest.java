package io.flotilla.gateway.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.schema.Schemas;
import io.flotilla.schema.api.SchemaFormat;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Transitive comparisons with a subject that outgrows the cache. Each version's id is its number. */
class SchemaCheckerTest {
    private static final CallContext CALLER = CallContext.internal("test");
    private static final int VERSIONS = 60;

    private final ManualLoop loop = new ManualLoop();
    private final GatewayContext context = new GatewayContext(
            null,
            null,
            () -> false,
            null,
            () -> false,
            null,
            null,
            null,
            null,
            null,
            List.of(loop),
            List.of(loop),
            new MemoryBudget(4 << 20, 10_000, loop),
            loop,
            () -> new UUID(0, 0));
    private final RegistryCalls calls = new RegistryCalls(context, this::respond, Authorizer.DISABLED, loop::execute);
    private final SchemaResolver resolver = new SchemaResolver(calls);
    private final SchemaChecker checker = new SchemaChecker(calls, resolver);
    private int loads;

    @Test
    void registrationLoadsOnlyTheVersionsThatTheCacheCannotHold() {
        for (int latest = 1; latest <= VERSIONS; latest++) {
            long missing = missing(latest);
            loads = 0;

            assertThat(compare(text(0, "int"), latest)).isEmpty();
            assertThat(loads).as("loads for %d versions", latest).isEqualTo(missing);
        }
        assertThat(missing(VERSIONS)).isBetween(5L, VERSIONS / 2L);
    }

    @Test
    void refusalNamesTheNewestConflictWhateverIsCached() {
        compare(text(0, "int"), 3);

        assertThat(compare(text(0, "string"), VERSIONS))
                .isNotEmpty()
                .allMatch(conflict -> conflict.contains("version " + VERSIONS));
    }

    private long missing(int latest) {
        return IntStream.rangeClosed(1, latest)
                .filter(id -> !resolver.isCached(SchemaKey.of(id), CALLER))
                .count();
    }

    private List<String> compare(String text, int latest) {
        List<SchemaVersion> versions = IntStream.rangeClosed(1, latest)
                .mapToObj(id ->
                        SchemaVersion.newBuilder().setVersion(id).setId(id).build())
                .toList();
        var result = checker.compare(
                Schemas.parse(SchemaFormat.AVRO, text, List.of()),
                versions.reversed(),
                Compatibility.COMPATIBILITY_FULL_TRANSITIVE,
                CALLER);
        loop.pass(0);
        assertThat(result).isCompleted();
        return result.join();
    }

    private static String text(int id, String type) {
        return IntStream.range(0, 50)
                .mapToObj(i -> "{\"name\":\"f" + i + "\",\"type\":\"" + type + "\"}")
                .collect(Collectors.joining(
                        ",", "{\"type\":\"record\",\"name\":\"R\",\"doc\":\"" + id + "\",\"fields\":[", "]}"));
    }

    private CompletableFuture<SchemaStoreResponse> respond(SchemaStoreRequest.Builder request) {
        loads++;
        int id = request.getGet().getId();
        var response = SchemaStoreResponse.newBuilder();
        response.getGetBuilder().getSchemaBuilder().setId(id).getSchemaBuilder().setText(text(id, "int"));
        return CompletableFuture.completedFuture(response.build());
    }
}
