package io.flotilla.bench.scale;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;

/** A blocking connection to a client listener, with at most one Kafka request in flight. Used by one thread. */
final class Connection implements Closeable {
    /** The client preface of HTTP/2, with an empty SETTINGS frame. */
    private static final String HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

    private static final int HTTP2_SETTINGS = 4;

    private final Socket socket = new Socket();
    private final Deadline deadline;
    private @Nullable RequestHeader header;

    Connection(String endpoint, Deadline deadline) throws IOException {
        this.deadline = deadline;
        String[] address = endpoint.split(":", 2);
        try {
            socket.setTcpNoDelay(true);
            socket.setSoLinger(true, 0); // otherwise TIME_WAIT would exhaust the ephemeral ports
            socket.connect(new InetSocketAddress(address[0], Integer.parseInt(address[1])), deadline.remainingMs());
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    void exchangeHttp2Settings() throws IOException {
        socket.getOutputStream().write(HTTP2_PREFACE.getBytes(StandardCharsets.US_ASCII));
        int type = read(Integer.BYTES).get(3); // follows the frame's 24-bit length
        if (type != HTTP2_SETTINGS) {
            throw new IOException("expected an HTTP/2 SETTINGS frame, but got type " + type);
        }
    }

    void exchangeApiVersions() throws IOException {
        send(new ApiVersionsRequestData());
        var response = (ApiVersionsResponseData) parse(receive());
        if (response.errorCode() != 0) {
            throw new IOException("ApiVersions failed with error code " + response.errorCode());
        }
    }

    void send(ApiMessage request) throws IOException {
        ApiKeys api = ApiKeys.forId(request.apiKey());
        header = new RequestHeader(api, version(api), "bench", 0);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        ByteBuffer frame = ByteBuffer.allocate(Integer.BYTES + body.remaining());
        socket.getOutputStream().write(frame.putInt(body.remaining()).put(body).array());
    }

    /** Versions that both systems support, and that identify topics by name. */
    private static short version(ApiKeys api) {
        return switch (api) {
            case API_VERSIONS, DELETE_RECORDS -> 2;
            case LIST_OFFSETS -> 7;
            case PRODUCE -> 9;
            case FETCH, METADATA -> 12;
            default -> throw new IllegalArgumentException("no version for " + api);
        };
    }

    ByteBuffer receive() throws IOException {
        return read(read(Integer.BYTES).getInt());
    }

    /** Decodes the response to the last request. */
    ApiMessage parse(ByteBuffer response) {
        return AbstractResponse.parseResponse(response, Objects.requireNonNull(header))
                .data();
    }

    private ByteBuffer read(int length) throws IOException {
        byte[] bytes = new byte[length];
        socket.setSoTimeout(deadline.remainingMs());
        try {
            new DataInputStream(socket.getInputStream()).readFully(bytes);
        } catch (SocketTimeoutException e) {
            throw deadline.exceeded("no response from " + socket.getRemoteSocketAddress());
        }
        return ByteBuffer.wrap(bytes);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
