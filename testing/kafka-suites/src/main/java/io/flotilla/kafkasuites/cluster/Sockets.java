package io.flotilla.kafkasuites.cluster;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/** Loopback ports, and single Kafka requests. */
public final class Sockets {
    /** Each worker has this many ports, which are below the ephemeral ones. */
    public static final int PORTS = 1_000;

    private static final int FIRST_PORT = Integer.getInteger("first.port", 11_000);
    private static int taken;

    private Sockets() {}

    public static synchronized int freePort() {
        IOException last = null;
        for (int attempts = 0; attempts < PORTS; attempts++) {
            try (ServerSocket socket = listen(FIRST_PORT + taken++ % PORTS)) {
                return socket.getLocalPort();
            } catch (IOException inUse) {
                last = inUse;
            }
        }
        throw new IllegalStateException("none of " + PORTS + " ports from " + FIRST_PORT + " is free", last);
    }

    static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    }

    static Socket connect(int port) throws IOException {
        var socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        return socket;
    }

    static AbstractResponse send(Socket socket, AbstractRequest request) throws IOException {
        var header = new RequestHeader(request.apiKey(), request.version(), "harness", 1);
        byte[] bytes = Utils.toArray(request.serializeWithHeader(header));
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + bytes.length);
        socket.getOutputStream().write(frame.putInt(bytes.length).put(bytes).array());
        var input = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(input.readNBytes(input.readInt())), header);
    }
}
