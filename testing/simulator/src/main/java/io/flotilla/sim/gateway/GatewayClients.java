package io.flotilla.sim.gateway;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.sim.client.ClientContext;
import io.flotilla.sim.client.StableTopics;
import io.flotilla.sim.invariant.PublishedOnce;
import io.flotilla.sim.rpc.StubClient;
import io.flotilla.sim.world.World;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A run's StreamService clients outside groups: a publisher with a producer token, one without, and two readers. */
public final class GatewayClients {
    private static final int FIRST_HOST = 400;

    private final List<Publisher> publishers;
    private final List<StreamReader> readers;

    public GatewayClients(ClientContext context, StableTopics topics, PublishedOnce history) {
        this.publishers = List.of(
                new Publisher(context, topics, history, FIRST_HOST, /* usesToken= */ true),
                new Publisher(context, topics, history, FIRST_HOST + 1, /* usesToken= */ false));
        int choice = context.world().random("gateway readers").nextInt(Integer.MAX_VALUE);
        this.readers = List.of(
                new StreamReader(context, topics, FIRST_HOST + 2, choice),
                new StreamReader(context, topics, FIRST_HOST + 3, choice));
    }

    /** True for a quarter of the seeds. */
    public static boolean areEnabled(World world) {
        return world.random("gateway 11288").nextInt(4) == 0;
    }

    static List<Integer> partitionsOf(String topic, List<PartitionName> names) {
        return names.stream()
                .filter(name -> name.topic().equals(topic))
                .map(PartitionName::partition)
                .toList();
    }

    private Stream<StubClient> clients() {
        return Stream.concat(
                publishers.stream().map(Publisher::client), readers.stream().map(StreamReader::client));
    }

    public IntStream hosts() {
        return clients().mapToInt(client -> client.process().node());
    }

    /** Ends the load with one more record per publisher and available partition. */
    public void finish(List<PartitionName> available) {
        publishers.forEach(publisher -> publisher.finish(available));
        readers.forEach(StreamReader::finish);
    }

    /** Describes a publisher that still awaits a response after {@link #finish}. */
    public Optional<String> unpublished() {
        return publishers.stream()
                .flatMap(publisher -> publisher.unfinished().stream())
                .findFirst();
    }

    /** Describes a partition that a reader has not read to its end. */
    public Optional<String> unread(List<PartitionName> readable, ToLongFunction<PartitionName> end) {
        return readers.stream()
                .flatMap(reader -> reader.unfinished(readable, end).stream())
                .findFirst();
    }

    public void kill() {
        clients().forEach(StubClient::kill);
    }

    /** Reports the activity counts by name. */
    public void count(ObjLongConsumer<String> counts) {
        counts.accept(
                "gateway: records acknowledged",
                publishers.stream().mapToLong(Publisher::acknowledged).sum());
        counts.accept(
                "gateway: duplicates acknowledged",
                publishers.stream().mapToLong(Publisher::duplicates).sum());
        counts.accept(
                "gateway: records read",
                readers.stream().mapToLong(StreamReader::records).sum());
    }
}
