package io.flotilla.broker.request.api.data;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.loop.SimulatedLoop;
import io.flotilla.broker.membership.metadata.Cluster;
import io.flotilla.broker.replication.partition.request.ResultCallback;
import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.broker.request.rpc.TwoBrokers;
import io.flotilla.model.image.Durability;
import io.flotilla.model.image.MetadataImage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Requests that reach broker 1 before it has the metadata or the log of a new partition. */
class PartitionLookupTest {
    private static final TopicReference BY_NAME = new TopicReference(TwoBrokers.TOPIC, Optional.empty());
    private static final TopicReference BY_ID = new TopicReference("", Optional.of(TwoBrokers.PARTITION.topic()));
    private static final TopicReference MISSING = new TopicReference("missing", Optional.empty());

    private final SimulatedLoop loop = new SimulatedLoop();
    private final List<CompletableFuture<Long>> controllerRequests = new ArrayList<>();
    private final List<String> replies = new ArrayList<>();
    private MetadataImage image = Cluster.threeBrokers();
    private BooleanSupplier hasLog = () -> false;
    private TwoBrokers cluster;
    private PartitionLookup lookup;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new TwoBrokers(directory, Durability.REPLICATED);
        cluster.lead(1, 5, 1);
        var partitions = new MetadataPartitionResolver(
                1,
                () -> image,
                id -> hasLog.getAsBoolean() ? Optional.of(cluster.node(1).partition) : Optional.empty(),
                (broker, listener) -> "");
        var revision = new ControllerRevision(() -> {
            var response = new CompletableFuture<Long>();
            controllerRequests.add(response);
            return response;
        });
        lookup = new PartitionLookup(partitions, loop, new PartitionLookup.Ports(loop, revision));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void waitsForTheMetadataAndThenForTheLog() {
        find("a", BY_NAME);
        controllerRequests.get(0).complete(cluster.image().revision());
        loop.pass(100);
        image = cluster.image();
        loop.pass(100);
        assertThat(replies).isEmpty();

        hasLog = () -> true;
        find("b", BY_ID);
        loop.pass(5);
        find("c", BY_NAME);
        assertThat(replies).containsExactly("a", "b", "c");
    }

    @Test
    void keepsTheOrderWhenTheLogAppearsDuringARetry() {
        image = cluster.image();
        find("a", BY_NAME);
        find("b", BY_ID);
        var checks = new AtomicInteger();
        hasLog = () -> checks.incrementAndGet() > 1;
        loop.pass(10);
        assertThat(replies).containsExactly("a", "b");
    }

    @Test
    void missingTopicDoesNotBlockOtherLookupsAndFailsOnceTheControllerResponds() {
        image = cluster.image();
        hasLog = () -> true;
        find("a", MISSING);
        find("b", BY_NAME);
        loop.pass(5);
        controllerRequests.get(0).complete(image.revision());
        loop.pass(5);
        assertThat(replies).containsExactly("b", "a UNKNOWN_TOPIC_OR_PARTITION");
    }

    @Test
    void lookupsThatArriveDuringAControllerRequestShareTheNextOne() {
        List.of("a", "b", "c").forEach(name -> find(name, MISSING));
        loop.pass(5);
        controllerRequests.get(0).complete(image.revision());
        loop.pass(5);
        assertThat(replies).hasSize(1);

        controllerRequests.get(1).completeExceptionally(new IOException("no controller"));
        loop.pass(5);
        assertThat(replies).hasSize(3);
        assertThat(controllerRequests).hasSize(2);
    }

    @Test
    void aLeaderChangeEndsTheWait() {
        image = cluster.image();
        find("a", BY_NAME);
        cluster.lead(2, 6, 2);
        image = cluster.image();
        loop.pass(5);
        assertThat(replies).containsExactly("a NOT_LEADER_OR_FOLLOWER");
    }

    @Test
    void waitingLookupsAreLimitedInNumberAndTimeOut() {
        image = cluster.image();
        for (int i = 0; i <= PartitionLookup.WAITING_MAX; i++) {
            find("a", BY_NAME);
        }
        assertThat(replies).containsExactly("a OVERLOADED");
        loop.pass(299);
        assertThat(replies).hasSize(PartitionLookup.WAITING_MAX + 1).endsWith("a LEADER_NOT_AVAILABLE");
    }

    @Test
    void unexpectedExceptionFailsOnlyItsLookup() {
        image = cluster.image();
        lookup.find(
                BY_NAME,
                0,
                loop.nanos() + 300_000_000L,
                ResultCallback.of(
                        partition -> {
                            throw new IllegalStateException("a bug");
                        },
                        error -> replies.add("a " + error.code())));
        find("b", BY_NAME);
        hasLog = () -> true;
        loop.pass(5);

        assertThat(replies).containsExactly("a UNKNOWN_SERVER_ERROR", "b");
    }

    private void find(String name, TopicReference topic) {
        lookup.findToWrite(
                topic,
                0,
                loop.nanos() + 300_000_000L,
                ResultCallback.of(partition -> replies.add(name), error -> replies.add(name + " " + error.code())));
    }
}
