package io.flotilla.gateway.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.gateway.cluster.GatewayContext;
import io.flotilla.gateway.cluster.ManualLoop;
import io.flotilla.model.call.CallContext;
import io.flotilla.proto.v1.Schema;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The memory of the registry's responses. */
class RegistryCallsTest {
    private static final Schema LARGE =
            Schema.newBuilder().setText("x".repeat(1 << 20)).build();

    private final ManualLoop loop = new ManualLoop();
    private final MemoryBudget budget = new MemoryBudget(16 << 20, 10_000, loop);
    private final MemoryBudget.Account client = budget.connect(reason -> {}).openAccount();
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
            budget,
            loop,
            () -> new UUID(0, 0));
    private final RegistryCalls calls = new RegistryCalls(context, null, Authorizer.DISABLED, loop::execute);

    @Test
    void responsesThatAreReadyAtOnceWaitUntilTheClientHasReadOthers() {
        var sent = Stream.generate(this::callAndSend).limit(20).toList();

        loop.pass(100);
        assertThat(sent).anyMatch(CompletableFuture::isDone).anyMatch(call -> !call.isDone());

        client.release(10L * LARGE.getSerializedSize());
        loop.pass(1_000);
        assertThat(sent).allSatisfy(call -> assertThat(call).isCompleted());
        assertThat(budget.evictions()).isZero();
    }

    private CompletableFuture<Void> callAndSend() {
        return calls.run(
                        Schema.getDefaultInstance(),
                        CallContext.internal("test"),
                        call -> CompletableFuture.completedFuture(LARGE))
                .thenAccept(response -> client.charge(response.getSerializedSize()));
    }
}
