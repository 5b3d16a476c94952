package io.flotilla.gateway.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.SchemaKey;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The confirmation of cached schemas, and reads of schemas that are being deleted. */
class SchemaResolverTest {
    private static final int LOST = 3;
    private static final int REFERENCES_LOST = 4;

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
            new MemoryBudget(64 << 20, 10_000, loop),
            loop,
            () -> new UUID(0, 0));
    private final SchemaResolver resolver =
            new SchemaResolver(new RegistryCalls(context, this::respond, Authorizer.DISABLED, loop::execute));
    private final Queue<Integer> latestIds = new ArrayDeque<>();
    private ErrorCode error;
    private int requests;

    @BeforeEach
    void cacheTwoSchemas() {
        assertThat(List.of(resolve(1, 0), resolve(2, 0))).allMatch(CompletableFuture::isDone);
        requests = 0;
    }

    @Test
    void aSchemaInUseCostsOneRequestInTenSeconds() {
        for (int i = 0; i < 350; i++) {
            assertThat(resolve(1, 100)).isCompleted();
        }

        assertThat(requests).isEqualTo(3);
    }

    @Test
    void noCallerGetsADeletedSchemaAfterTenSeconds() {
        error = ErrorCode.SCHEMA_NOT_FOUND;
        loop.pass(10_001);

        var first = resolver.resolve(SchemaKey.of(1), CallContext.internal("test"));
        var second = resolve(1, 0);

        assertThat(List.of(first, second)).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThatThrownBy(first::join).hasMessageContaining("SCHEMA_NOT_FOUND");
        assertThat(requests).isEqualTo(1);
        assertThat(resolver.isCached(SchemaKey.of(1), CallContext.internal("test")))
                .isFalse();
    }

    @Test
    void anOutageDelaysOneCallerForASecondAndItsEndIsNoticed() {
        error = ErrorCode.COORDINATOR_NOT_AVAILABLE;
        loop.pass(10_001);

        assertThat(resolve(1, 1_000)).isCompleted();
        assertThat(resolve(1, 0)).isCompleted();
        assertThat(resolve(2, 0)).isCompleted();
        loop.pass(5_000);
        error = ErrorCode.SCHEMA_NOT_FOUND;
        loop.pass(500);

        assertThat(resolve(1, 0)).isCompletedExceptionally();
        assertThat(resolve(2, 0)).isCompletedExceptionally();
    }

    @Test
    void aVersionThatIsDeletedBeforeItsSchemaIsReadIsLookedUpAgain() {
        latestIds.addAll(List.of(LOST, 1));

        var latest = resolver.version("orders-value", -1, CallContext.internal("test"));
        loop.pass(1_000);

        assertThat(latest).isCompletedWithValueMatching(schema -> schema.id() == 1);
    }

    @Test
    void aLostReferenceIsNamedAtOnce() {
        latestIds.add(REFERENCES_LOST);

        var latest = resolver.version("orders-value", -1, CallContext.internal("test"));
        loop.pass(0);

        assertThatThrownBy(() -> latest.getNow(null)).hasMessageContaining("references schema " + LOST);
    }

    private CompletableFuture<ResolvedSchema> resolve(int id, long waitMs) {
        var result = resolver.resolve(SchemaKey.of(id), CallContext.internal("test"));
        loop.pass(waitMs);
        return result;
    }

    private CompletableFuture<SchemaStoreResponse> respond(SchemaStoreRequest.Builder request) {
        requests++;
        var response = SchemaStoreResponse.newBuilder();
        if (request.hasVersion()) {
            response.getVersionBuilder().getVersionBuilder().setId(latestIds.remove());
            return CompletableFuture.completedFuture(response.build());
        }
        response.getGetBuilder()
                .getSchemaBuilder()
                .setId(request.getGet().getId())
                .getSchemaBuilder()
                .setText("\"int\"");
        if (request.getGet().getId() == REFERENCES_LOST) {
            response.getGetBuilder().getSchemaBuilder().addReferenceIds(LOST);
        }
        ErrorCode code = request.getGet().getId() == LOST ? ErrorCode.SCHEMA_NOT_FOUND : error;
        return code == null
                ? CompletableFuture.completedFuture(response.build())
                : CompletableFuture.failedFuture(
                        FlotillaError.notApplied(code, code.name()).exception());
    }
}
