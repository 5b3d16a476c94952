package io.flotilla.server.config;

import java.util.List;
import java.util.stream.Stream;

/**
 * The sizes of a broker's thread pools, which follow the core count unless Kafka's thread keys set them.
 *
 * @param network the most event loops that all client listeners share
 * @param io the size of each pool that processes requests
 * @param decompressors the size of each pool whose threads hold a decompressed batch outside the memory budget
 * @param background the threads that create and delete log files
 * @param coordinatorLoops of each coordinator but that of groups
 */
public record ThreadsConfig(
        int network,
        int io,
        int decompressors,
        int background,
        int partitionLoops,
        int coordinatorLoops,
        int groupLoops) {
    private static final long HEAP_BYTES_PER_THREAD = 256L << 20;

    static ThreadsConfig of(ServerProperties properties) {
        return of(properties, FileDescriptors.ofProcess(), Runtime.getRuntime().maxMemory());
    }

    static ThreadsConfig of(ServerProperties properties, FileDescriptors descriptors, long heapBytes) {
        int cores = descriptors.cores();
        int io = count(properties, ServerKey.NUM_IO_THREADS, cores);
        int partitionLoops = count(properties, ServerKey.NUM_PARTITION_LOOPS, io);
        int withinHeap = (int) Math.min(Integer.MAX_VALUE, heapBytes / HEAP_BYTES_PER_THREAD);
        // Bounds the operations that run at once, and so their memory and their excess over a quota.
        int coordinatorLoops = Math.min(partitionLoops, Math.max(8, withinHeap));
        return new ThreadsConfig(
                count(properties, ServerKey.NUM_NETWORK_THREADS, descriptors.clientLoops()),
                io,
                Math.min(io, Math.max(4, withinHeap)),
                // More than one, so that creating a topic's logs does not wait for the deletion of another topic's.
                count(properties, ServerKey.BACKGROUND_THREADS, Math.max(2, cores / 4)),
                partitionLoops,
                coordinatorLoops,
                count(properties, ServerKey.GROUP_COORDINATOR_THREADS, coordinatorLoops));
    }

    /**
     * Threads that read cached logs. A read can still wait for the disk, so a small machine has more than its cores.
     */
    public int readers() {
        return Math.max(4, decompressors);
    }

    /** Kept low: each thread holds one request or response that it is converting, outside the memory budget. */
    public int httpApi() {
        return Math.max(2, decompressors / 2);
    }

    /** Kept low, so that a flood of logins leaves most cores to the other clients. */
    public int authenticators() {
        return Math.max(2, io / 4);
    }

    /** Kafka's sample file sets both keys, to values that leave most of a large machine idle. */
    static List<String> remarks(ServerProperties properties, int cores) {
        return Stream.of(ServerKey.NUM_NETWORK_THREADS, ServerKey.NUM_IO_THREADS)
                .filter(key -> count(properties, key, cores) < cores / 2)
                .map(key -> key.key() + "=" + properties.text(key) + " uses less than half of the " + cores
                        + " cores; remove it to get one thread per core")
                .toList();
    }

    private static int count(ServerProperties properties, ServerKey key, int otherwise) {
        int given = properties.text(key).isEmpty() ? 0 : properties.number(key);
        return given > 0 ? given : otherwise;
    }
}
