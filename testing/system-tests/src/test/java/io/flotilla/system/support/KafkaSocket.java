package io.flotilla.system.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.requests.RequestUtils;

/** A raw Kafka connection that sends requests exactly as the test builds them. */
public final class KafkaSocket implements AutoCloseable {
    private static final String CLIENT_ID = "test\nERROR forged line";

    /** The size of a frame's length prefix, API key, version, correlation id and client id. */
    public static final int HEADER_BYTES = 14 + CLIENT_ID.length();

    private final Socket socket;
    private final Queue<RequestHeaderData> sent = new ArrayDeque<>();
    private int correlationId;

    public KafkaSocket(String address) throws IOException {
        Endpoint endpoint = Endpoint.parse(address);
        socket = new Socket(endpoint.host(), endpoint.port());
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
    }

    public static byte[] frame(ApiMessage request, int version, int correlationId) {
        var header = new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion((short) version)
                .setCorrelationId(correlationId)
                .setClientId(CLIENT_ID);
        short headerVersion = ApiKeys.forId(request.apiKey()).requestHeaderVersion((short) version);
        ByteBuffer body = RequestUtils.serialize(header, headerVersion, request, (short) version);
        return ByteBuffer.allocate(Integer.BYTES + body.remaining())
                .putInt(body.remaining())
                .put(body)
                .array();
    }

    public <R extends ApiMessage> R call(ApiMessage request, int version, Class<R> type) throws IOException {
        send(request, version);
        return receive(type);
    }

    public void send(ApiMessage request, int version) throws IOException {
        write(frame(request, version, ++correlationId));
        sent.add(new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion((short) version)
                .setCorrelationId(correlationId));
    }

    public void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Whether a response has begun to arrive. Reads nothing. */
    public boolean hasInput() {
        try {
            return socket.getInputStream().available() > 0;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public ByteBuffer readFrame() throws IOException {
        var input = new DataInputStream(socket.getInputStream());
        return ByteBuffer.wrap(input.readNBytes(input.readInt()));
    }

    /** Reads the response to the oldest outstanding request. */
    public <R extends ApiMessage> R receive(Class<R> type) throws IOException {
        RequestHeaderData request = sent.remove();
        ApiKeys api = ApiKeys.forId(request.requestApiKey());
        var frame = new ByteBufferAccessor(readFrame());
        var header = new ResponseHeaderData(frame, api.responseHeaderVersion(request.requestApiVersion()));
        assertThat(header.correlationId()).isEqualTo(request.correlationId());
        ApiMessage response = api.messageType.newResponse();
        response.read(frame, request.requestApiVersion());
        assertThat(frame.remaining()).isZero();
        return type.cast(response);
    }

    /** Waits briefly for a response or a close; a valid request may get neither. */
    public void awaitReaction() throws IOException {
        socket.setSoTimeout(50);
        try {
            socket.getInputStream().read();
        } catch (SocketTimeoutException | SocketException expected) {
            // The test checks the broker's log.
        }
    }

    /** Waits until the broker closes the connection, and returns how many bytes it sent before. */
    public int awaitClosed() throws IOException {
        try {
            return socket.getInputStream().readAllBytes().length;
        } catch (SocketException reset) {
            return 0;
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
