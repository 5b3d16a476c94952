package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class LargeResponsesTest {
    private final SimulatedLoop loop = new SimulatedLoop();
    private final MemoryBudget budget = new MemoryBudget(64 << 20, 10_000, loop);
    private final LargeResponses large = new LargeResponses(loop, budget);
    private final List<String> built = new ArrayList<>();

    @Test
    void manyClientsAreServedWithinTheBudgetAsEarlierOnesRead() {
        List<MemoryBudget.Account> unread = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            MemoryBudget.Account client = budget.connect(reason -> {}).openAccount();
            var unused = large.submit(100_000, () -> {
                client.charge(4_200_000);
                return unread.add(client);
            });
        }
        loop.run();
        assertThat(unread).hasSize(5);
        loop.pass(1_500);
        assertThat(budget.usedBytes()).isLessThan(budget.limitBytes());

        for (int i = 0; i < 20; i++) {
            unread.forEach(MemoryBudget.Account::close);
            loop.pass(100);
        }
        assertThat(unread).hasSize(100);
        assertThat(budget.evictions()).isZero();
    }

    @Test
    void aSmallerRequestWaitsForOneLargeOneAndACancelledOneIsNotBuilt() {
        var unused = large.submit(100_000, () -> built.add("first"));
        large.submit(100_000, () -> built.add("cancelled")).cancel(false);
        unused = large.submit(100_000, () -> built.add("second"));
        unused = large.submit(1_000, () -> built.add("smaller"));
        unused = large.submit(500, () -> built.add("inline"));
        loop.run();

        assertThat(built).containsExactly("inline", "first", "smaller", "second");
    }

    @Test
    void equalRequestsShareAResponseOnlyWhileSomeAreWaiting() {
        Consumer<String> request = key -> {
            var unused = large.submit(1_000, () -> large.share(key, Boolean.class, () -> built.add(key)));
        };
        List.of("alice", "alice", "alice", "bob").forEach(request);
        loop.run();
        request.accept("bob");
        loop.run();

        assertThat(built).containsExactly("alice", "bob", "bob");
    }
}
