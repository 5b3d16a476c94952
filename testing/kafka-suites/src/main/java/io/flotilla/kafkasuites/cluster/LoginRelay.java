package io.flotilla.kafkasuites.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;

/** Stands in for a test's principal builder: forwards each connection, after a login as the builder's user. */
final class LoginRelay implements Closeable {
    static final String PASSWORD = "harness";

    private final ServerSocket listener;
    private final int target;
    private final String user;

    private interface Io {
        void run() throws IOException;
    }

    LoginRelay(int port, int target, String user) throws IOException {
        this.listener = Sockets.listen(port);
        this.target = target;
        this.user = user;
        inBackground(() -> {
            while (true) {
                Socket client = listener.accept();
                inBackground(() -> forward(client));
            }
        });
    }

    private void forward(Socket client) throws IOException {
        try (client;
                Socket node = Sockets.connect(target)) {
            client.setTcpNoDelay(true);
            var login = new SaslAuthenticateRequestData().setAuthBytes(("\0" + user + "\0" + PASSWORD).getBytes(UTF_8));
            Sockets.send(
                    node, new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
            Sockets.send(node, new SaslAuthenticateRequest(login, (short) 1));
            inBackground(() -> {
                try (node) {
                    client.getInputStream().transferTo(node.getOutputStream());
                }
            });
            node.getInputStream().transferTo(client.getOutputStream());
        }
    }

    private static void inBackground(Io work) {
        var thread = new Thread(
                () -> {
                    try {
                        work.run();
                    } catch (IOException closed) {
                        // Either side may close its socket.
                    }
                },
                "login-relay");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
