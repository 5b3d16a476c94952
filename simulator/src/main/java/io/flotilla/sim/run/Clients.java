package io.flotilla.sim.run;

import io.flotilla.client.internal.routing.PartitionName;
import io.flotilla.model.id.PartitionId;
import io.flotilla.sim.client.Load;
import io.flotilla.sim.client.Reader;
import io.flotilla.sim.client.Writer;
import io.flotilla.sim.gateway.GatewayClients;
import io.flotilla.sim.group.Groups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The clients of a run: producers, a consumer, and optionally groups and gateway clients. More join at the end. */
final class Clients {
    private static final int WRITERS_MAX = 3;
    private static final int HOST = 100;

    private final Load load;
    private final List<Writer> writers = new ArrayList<>();
    private final List<Reader> readers = new ArrayList<>();
    private final Optional<Groups> groups;
    private final Optional<GatewayClients> gateway;
    private int hosts;

    /** @param groups empty in a run without consumer groups */
    Clients(Load load, Random random, Optional<Groups> groups, Optional<GatewayClients> gateway) {
        this.gateway = gateway;
        this.groups = groups;
        this.load = load;
        int count = gateway.isPresent() ? 1 : 1 + random.nextInt(WRITERS_MAX);
        for (int i = 0; i < count; i++) {
            writers.add(new Writer(load, nextHost()));
        }
        reads(load);
    }

    private int nextHost() {
        return HOST + hosts++;
    }

    private void reads(Load what) {
        readers.add(new Reader(what, nextHost()));
    }

    /** The client hosts. */
    int[] machines() {
        return Stream.of(
                        IntStream.range(HOST, HOST + hosts),
                        groups.map(Groups::hosts).stream().flatMapToInt(IntStream::of),
                        gateway.stream().flatMapToInt(GatewayClients::hosts))
                .flatMapToInt(some -> some)
                .toArray();
    }

    Optional<Groups> groups() {
        return groups;
    }

    Optional<GatewayClients> gateway() {
        return gateway;
    }

    /** The partitions that the clients use. */
    List<PartitionName> names() {
        return load.names();
    }

    /** Makes each producer, and one new one, write a final record to each of the partitions. */
    void lastWords(List<PartitionName> names) {
        writers.add(new Writer(load, nextHost()));
        writers.forEach(writer -> writer.lastWords(names));
        gateway.ifPresent(stubs -> stubs.finish(names));
    }

    /** Describes a final record that is not acknowledged, if any. */
    Optional<String> unheard() {
        return writers.stream()
                .map(Writer::unheard)
                .flatMap(Optional::stream)
                .findFirst()
                .or(() -> gateway.flatMap(GatewayClients::unpublished));
    }

    /** Starts a new consumer that reads the partitions from their beginning. */
    FinalReading finalReading(List<PartitionName> names, List<PartitionId> ids) {
        FinalReading reading =
                new FinalReading(load.judge().witness(), load.judge().ghosts(), ids);
        reads(load.of(names, reading));
        return reading;
    }

    Optional<String> unanswered() {
        long unanswered = writers.stream().mapToLong(Writer::unanswered).sum();
        return unanswered == 0 ? Optional.empty() : Optional.of(unanswered + " records have no response");
    }

    /** The number of responses that failed their checksum. */
    long damaged() {
        return readers.stream().mapToLong(Reader::damaged).sum();
    }

    long kafkaBatchesRead() {
        return readers.stream().mapToLong(Reader::kafkaBatches).sum();
    }

    /** The number of records that failed. */
    long failed() {
        return writers.stream().mapToLong(Writer::failed).sum();
    }
}
