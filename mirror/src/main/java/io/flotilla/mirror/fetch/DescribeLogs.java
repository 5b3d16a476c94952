package io.flotilla.mirror.fetch;

import io.flotilla.broker.loop.ControlLoop;
import io.flotilla.model.image.TopicImage;
import io.flotilla.proto.internal.v1.MirrorLog;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;

/** One request for the logs of a mirror that this broker leads. Confined to the fetchers' loop. */
final class DescribeLogs {
    private static final long TIMEOUT_NANOS = 2_000_000_000L;

    /** Leaves room in the queues of the partition loops. */
    private static final int IN_FLIGHT_MAX = 256;

    private final FetcherPorts ports;
    private final Queue<Led> remaining = new ArrayDeque<>();
    private final List<MirrorLog> logs = new ArrayList<>();
    private final CompletableFuture<List<MirrorLog>> result = new CompletableFuture<>();
    private ControlLoop.Timer timeout = ControlLoop.Timer.NONE;
    private int inFlight;

    private record Led(TopicImage topic, int partition) {}

    DescribeLogs(FetcherPorts ports) {
        this.ports = ports;
    }

    CompletableFuture<List<MirrorLog>> start(String mirror, int nodeId) {
        for (TopicImage topic : ports.image().get().topics().byName().values()) {
            boolean owned = topic.mirror()
                    .filter(state -> state.mirror().equals(mirror))
                    .isPresent();
            for (int i = 0; owned && i < topic.partitions().size(); i++) {
                if (topic.partitions().get(i).leader() == nodeId) {
                    remaining.add(new Led(topic, i));
                }
            }
        }
        timeout = ports.loop().after(TIMEOUT_NANOS, this::complete);
        advance();
        return result;
    }

    private void advance() {
        while (inFlight < IN_FLIGHT_MAX && !remaining.isEmpty()) {
            Led next = remaining.remove();
            inFlight++;
            ports.whenDone(
                    ports.logs().describe(next.topic(), next.partition(), ports.converters()),
                    log -> {
                        logs.add(log);
                        onDone();
                    },
                    omitted -> onDone());
        }
        if (inFlight == 0) {
            complete();
        }
    }

    private void onDone() {
        inFlight--;
        advance();
    }

    private void complete() {
        timeout.cancel();
        remaining.clear();
        result.complete(List.copyOf(logs));
    }
}
