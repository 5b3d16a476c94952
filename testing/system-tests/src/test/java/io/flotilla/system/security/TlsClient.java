package io.flotilla.system.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.model.id.Endpoint;
import io.flotilla.system.support.KafkaSocket;
import io.flotilla.system.support.Scrape;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.jspecify.annotations.Nullable;

/**
 * Connects with TLS over gRPC, HTTP or Kafka's protocol.
 *
 * @param trusted a PEM file of CAs
 * @param identity a PEM file with a key and its certificate; null for none
 */
record TlsClient(Path trusted, @Nullable Path identity) {
    static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The TLS configuration for Flotilla's and Kafka's Java clients. */
    Map<String, String> config(String servers) {
        Map<String, String> config = new TreeMap<>(Map.of(
                "bootstrap.servers",
                servers,
                "security.protocol",
                "SSL",
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.location",
                trusted.toString()));
        if (identity != null) {
            config.put("ssl.keystore.type", "PEM");
            config.put("ssl.keystore.location", identity.toString());
        }
        return config;
    }

    Map<String, String> config(String servers, String mechanism, String user, String password) {
        String module = mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule";
        Map<String, String> config = config(servers);
        config.put("security.protocol", "SASL_SSL");
        config.put("sasl.mechanism", mechanism);
        config.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(module, user, password));
        return config;
    }

    /** The caller shuts it down. */
    ManagedChannel channel(String address) throws IOException {
        var credentials = TlsChannelCredentials.newBuilder().trustManager(trusted.toFile());
        if (identity != null) {
            credentials.keyManager(identity.toFile(), identity.toFile());
        }
        return Grpc.newChannelBuilder(address, credentials.build()).build();
    }

    /** Sends a GET, or a POST if there is a body, on a new connection. */
    Scrape.Response https(String address, String path, String body) {
        return https(body.isEmpty() ? "GET" : "POST", address, path, body);
    }

    Scrape.Response https(String method, String address, String path, String body) {
        try {
            var http = (HttpsURLConnection)
                    URI.create("https://" + address + path).toURL().openConnection(Proxy.NO_PROXY);
            http.setSSLSocketFactory(sockets());
            http.setRequestMethod(method);
            http.setReadTimeout((int) TIMEOUT.toMillis());
            try {
                if (!body.isEmpty()) {
                    http.setDoOutput(true);
                    http.setRequestProperty("Content-Type", "application/json");
                    http.getOutputStream().write(body.getBytes(UTF_8));
                }
                int status = http.getResponseCode();
                InputStream responseBody = status < 400 ? http.getInputStream() : http.getErrorStream();
                return new Scrape.Response(
                        status, responseBody == null ? "" : new String(responseBody.readAllBytes(), UTF_8));
            } finally {
                http.disconnect();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The caller closes it. */
    Socket socket(String address) throws IOException {
        Endpoint endpoint = Endpoint.parse(address);
        var socket = (SSLSocket) sockets().createSocket(endpoint.host(), endpoint.port());
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        socket.startHandshake();
        return socket;
    }

    /** Whether a handshake that offers only this cipher suite succeeds. */
    boolean negotiates(String address, String suite) {
        Endpoint endpoint = Endpoint.parse(address);
        try (var socket = (SSLSocket) sockets().createSocket(endpoint.host(), endpoint.port())) {
            var parameters = new SSLParameters(new String[] {suite});
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            return socket.getSession().getCipherSuite().equals(suite);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends a Kafka request and returns its response. */
    static ApiMessage call(Socket socket, ApiMessage request, short version) throws IOException {
        socket.getOutputStream().write(KafkaSocket.frame(request, version, 1));
        var input = new DataInputStream(socket.getInputStream());
        var frame = new ByteBufferAccessor(ByteBuffer.wrap(input.readNBytes(input.readInt())));
        ApiKeys api = ApiKeys.forId(request.apiKey());
        var header = new ResponseHeaderData(frame, api.responseHeaderVersion(version));
        assertThat(header.correlationId()).isEqualTo(1);
        ApiMessage response = api.messageType.newResponse();
        response.read(frame, version);
        return response;
    }

    /** A new context each time, so that no session is resumed. */
    private SSLSocketFactory sockets() throws IOException {
        var builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(trusted.toFile());
        if (identity != null) {
            builder.keyManager(identity.toFile(), identity.toFile());
        }
        return ((JdkSslContext) builder.build()).context().getSocketFactory();
    }
}
