package io.flotilla.server.remote;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.URI;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.utils.FunctionalUtils;

/** Replaces the SDK's client for HttpURLConnection, which uploads in 4 KiB writes that have no timeout. Thread-safe. */
final class S3HttpClient implements SdkHttpClient {
    private static final int CONNECT_TIMEOUT_MS = 5_000;

    private final SSLSocketFactory sockets = new AbortableSockets();
    private final Optional<String> scheme;
    private final ScheduledExecutorService timer;
    private final int timeoutMs;

    /** @param scheme replaces that of each request */
    S3HttpClient(Optional<String> scheme, ScheduledExecutorService timer, int timeoutMs) {
        this.scheme = scheme;
        this.timer = timer;
        this.timeoutMs = timeoutMs;
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        HttpURLConnection connection = FunctionalUtils.invokeSafely(() -> open(request.httpRequest()));
        return new ExecutableHttpRequest() {
            @Override
            public HttpExecuteResponse call() throws IOException {
                try {
                    var body = request.contentStreamProvider();
                    boolean refused = connection.getDoOutput() && body.isPresent() && !send(connection, body.get());
                    return response(connection, refused);
                } catch (IOException | RuntimeException e) {
                    abort();
                    throw e;
                }
            }

            @Override
            public void abort() {
                connection.disconnect();
            }
        };
    }

    private HttpURLConnection open(SdkHttpRequest request) throws IOException {
        URI uri = URI.create(
                scheme.orElse(request.protocol()) + ":" + request.getUri().getRawSchemeSpecificPart());
        var connection = (HttpURLConnection) uri.toURL().openConnection();
        if (connection instanceof HttpsURLConnection secure) {
            secure.setSSLSocketFactory(sockets);
        }
        connection.setRequestMethod(request.method().name());
        connection.setConnectTimeout(CONNECT_TIMEOUT_MS);
        connection.setReadTimeout(timeoutMs);
        connection.setInstanceFollowRedirects(false);
        connection.setUseCaches(false);
        connection.setRequestProperty("Accept", "*/*");
        request.forEachHeader((name, values) -> connection.setRequestProperty(name, String.join(",", values)));
        request.firstMatchingHeader("Content-Length").ifPresent(length -> {
            connection.setDoOutput(true);
            connection.setFixedLengthStreamingMode(Long.parseLong(length));
        });
        return connection;
    }

    /** Returns false if the server answered "Expect: 100-continue" with an error. */
    private boolean send(HttpURLConnection connection, ContentStreamProvider body) throws IOException {
        OutputStream socket;
        try {
            socket = connection.getOutputStream();
        } catch (ProtocolException e) {
            if (connection.getResponseCode() < HttpURLConnection.HTTP_MULT_CHOICE) {
                throw e;
            }
            return false;
        }
        Bucket.copy(body::newStream, (buffer, offset, length) -> {
            var timeout = timer.schedule(connection::disconnect, timeoutMs, TimeUnit.MILLISECONDS);
            try {
                socket.write(buffer, offset, length);
            } finally {
                timeout.cancel(false);
            }
        });
        return true;
    }

    /** After a refusal only the status is known: asking for more would send the request again. */
    private static HttpExecuteResponse response(HttpURLConnection connection, boolean refused) throws IOException {
        int status = connection.getResponseCode();
        if (status < 0) {
            throw new IOException("the response is not HTTP; check remote.storage.endpoint");
        }
        var head = SdkHttpResponse.builder().statusCode(status);
        InputStream body = null;
        if (!refused) {
            connection.getHeaderFields().forEach((name, values) -> {
                if (name != null) {
                    head.putHeader(name, values);
                }
            });
            body = status < HttpURLConnection.HTTP_BAD_REQUEST
                    ? connection.getInputStream()
                    : connection.getErrorStream();
        }
        return HttpExecuteResponse.builder()
                .response(head.build())
                .responseBody(body == null ? null : AbortableInputStream.create(body))
                .build();
    }

    @Override
    public void close() {}

    /** Without SO_LINGER, closing a TLS socket waits for a blocked write. HttpsURLConnection only layers sockets. */
    private static final class AbortableSockets extends SSLSocketFactory {
        private final SSLSocketFactory tls = HttpsURLConnection.getDefaultSSLSocketFactory();

        @Override
        public Socket createSocket(Socket plain, String host, int port, boolean autoClose) throws IOException {
            plain.setSoLinger(true, 0);
            return tls.createSocket(plain, host, port, autoClose);
        }

        @Override
        public Socket createSocket(String host, int port) throws IOException {
            throw new IOException("only layered sockets are supported");
        }

        @Override
        public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
            throw new IOException("only layered sockets are supported");
        }

        @Override
        public Socket createSocket(InetAddress host, int port) throws IOException {
            throw new IOException("only layered sockets are supported");
        }

        @Override
        public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
            throw new IOException("only layered sockets are supported");
        }

        @Override
        public String[] getDefaultCipherSuites() {
            return tls.getDefaultCipherSuites();
        }

        @Override
        public String[] getSupportedCipherSuites() {
            return tls.getSupportedCipherSuites();
        }
    }
}
