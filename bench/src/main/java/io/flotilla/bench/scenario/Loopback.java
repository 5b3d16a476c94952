package io.flotilla.bench.scenario;

import io.flotilla.model.time.Clock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * Measures one loopback TCP connection: its rate from memory, and the CPU cost of sending a cached file with and
 * without sendfile. The difference is the most that zero-copy transfers could save in replication.
 */
record Loopback(Clock clock, int seconds) {
    private static final int MIB = 1 << 20;

    /** Larger than the CPU caches. */
    private static final int FILE_MIB = 256;

    /** Sends some bytes, starting at a position in the file if it sends from one. */
    private interface Sender {
        void send(long position, SocketChannel socket) throws IOException;
    }

    /** The CPU time includes both the sender and the receiver. */
    private record Rate(double megabytesPerSecond, double cpuSecondsPerGigabyte) {}

    Map<String, Double> measure(Path directory) throws IOException, InterruptedException, ExecutionException {
        ByteBuffer block = ByteBuffer.allocateDirect(MIB);
        try (FileChannel file = FileChannel.open(
                Files.createTempFile(directory, "loopback", null),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE)) {
            while (file.size() < (long) FILE_MIB * MIB) {
                file.write(block.clear());
            }
            file.force(false);
            Rate memory = send((position, socket) -> socket.write(block.clear()));
            Rate copied = send((position, socket) -> {
                file.read(block.clear(), position);
                socket.write(block.flip());
            });
            Rate sendfile = send((position, socket) -> file.transferTo(position, MIB, socket));
            return Map.of(
                    "loopback_mb_per_s", memory.megabytesPerSecond(),
                    "read_write_cpu_s_per_gb", copied.cpuSecondsPerGigabyte(),
                    "sendfile_cpu_s_per_gb", sendfile.cpuSecondsPerGigabyte());
        }
    }

    private Rate send(Sender source) throws IOException, InterruptedException, ExecutionException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (ServerSocketChannel server = ServerSocketChannel.open().bind(address);
                SocketChannel sender = SocketChannel.open(server.getLocalAddress());
                SocketChannel receiver = server.accept()) {
            FutureTask<Long> received = new FutureTask<>(() -> drain(receiver));
            new Thread(received, "bench-receiver").start();
            long start = clock.nanos();
            long cpuStart = cpuNanos();
            for (long i = 0; clock.nanos() - start < TimeUnit.SECONDS.toNanos(seconds); i++) {
                source.send(i % FILE_MIB * MIB, sender);
            }
            sender.shutdownOutput();
            double bytes = received.get().doubleValue();
            return new Rate(bytes * 1e3 / (clock.nanos() - start), (cpuNanos() - cpuStart) / bytes);
        }
    }

    private static long cpuNanos() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos();
    }

    private static long drain(SocketChannel channel) throws IOException {
        ByteBuffer block = ByteBuffer.allocateDirect(MIB);
        long bytes = 0;
        while (channel.read(block.clear()) >= 0) {
            bytes += block.position();
        }
        return bytes;
    }
}
