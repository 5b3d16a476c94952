package io.flotilla.bench.cluster;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;

/** Forwards loopback connections to an HTTP server, and delays each GET request. Thread-safe. */
final class DelayingProxy implements AutoCloseable {
    private static final byte[] GET = "GET /".getBytes(StandardCharsets.US_ASCII);

    private final ServerSocket listener = new ServerSocket(0, 128, InetAddress.getLoopbackAddress());
    private volatile Duration delay = Duration.ZERO;

    private interface Task {
        void run() throws IOException;
    }

    DelayingProxy(int serverPort) throws IOException {
        start(() -> {
            while (!listener.isClosed()) {
                Socket client = listener.accept();
                start(() -> {
                    try (client;
                            Socket server = new Socket(InetAddress.getLoopbackAddress(), serverPort)) {
                        start(() -> forward(client, server));
                        forward(server, client);
                    }
                });
            }
        });
    }

    int port() {
        return listener.getLocalPort();
    }

    void setDelay(Duration newDelay) {
        delay = newDelay;
    }

    private void forward(Socket from, Socket to) throws IOException {
        to.setTcpNoDelay(true);
        byte[] buffer = new byte[128 << 10];
        for (int read; (read = from.getInputStream().read(buffer)) > 0; ) {
            if (Arrays.equals(buffer, 0, Math.min(read, GET.length), GET, 0, GET.length)) {
                Cluster.pause(delay);
            }
            to.getOutputStream().write(buffer, 0, read);
        }
        to.shutdownOutput();
    }

    private static void start(Task task) {
        var thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException closed) {
                        // A killed node resets its connections.
                    }
                },
                "bench-proxy");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
