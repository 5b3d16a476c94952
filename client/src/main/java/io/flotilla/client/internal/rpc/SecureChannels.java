package io.flotilla.client.internal.rpc;

import com.google.common.base.Throwables;
import io.flotilla.client.internal.security.CipherSuites;
import io.flotilla.client.internal.security.KeyMaterial;
import io.flotilla.client.internal.security.Login;
import io.flotilla.client.internal.security.StoreFile;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.wire.StatusErrors;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Adds TLS, the login or both to a client's channels, and reports a rejected certificate as an error that is not
 * retried. Thread-safe.
 */
public final class SecureChannels implements ClientInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(SecureChannels.class);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private static final Pattern CERTIFICATE_ALERT = Pattern.compile("(?i)alert.*(certificate|unknown_ca)");
    private static final Pattern HANDSHAKE_ALERT = Pattern.compile("(?i)alert.*(handshake_failure|protocol_version)");

    private final KeyMaterial material;
    private final Optional<SslContext> context;
    private final Optional<Login> login;

    /** The last header that was read successfully; used while a token file is being replaced. */
    private volatile String header;

    /** A client's settings for any protocol but {@code PLAINTEXT}. */
    public record Settings(
            boolean tls,
            StoreFile keyStore,
            StoreFile trustStore,
            List<String> cipherSuites,
            boolean verifiesHostNames,
            Optional<Login> login) {}

    /** Throws IllegalArgumentException if a file cannot be loaded. */
    SecureChannels(Settings settings) {
        try {
            this.material = new KeyMaterial(settings.keyStore(), settings.trustStore(), (chain, trust) -> {});
            this.context = !settings.tls()
                    ? Optional.empty()
                    : Optional.of(forGrpc(SslContextBuilder.forClient(), settings.cipherSuites())
                            .keyManager(material.keyManager())
                            .trustManager(material.trustManager(
                                    settings.verifiesHostNames(), certificate -> {}, CertificateException::new))
                            .build());
            this.login = settings.login();
            this.header = login.isPresent() ? login.get().header() : "";
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Prepares a client's or a server's context for gRPC, with the given {@link CipherSuites}. */
    public static SslContextBuilder forGrpc(SslContextBuilder builder, List<String> cipherSuites) {
        return cipherSuites.isEmpty()
                ? GrpcSslContexts.configure(builder)
                : GrpcSslContexts.configure(builder, SslProvider.JDK).ciphers(cipherSuites);
    }

    /** Adds TLS and the login to a new channel, after reloading the key store and the trust store. */
    void configure(NettyChannelBuilder builder) {
        try {
            material.reload();
        } catch (IOException e) {
            LOG.warn("Keeping the earlier certificates: {}", e.getMessage());
        }
        context.ifPresentOrElse(builder::sslContext, builder::usePlaintext);
        builder.intercept(this);
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(ClientCall.Listener<R> listener, Metadata headers) {
                login.ifPresent(credentials -> headers.put(AUTHORIZATION, header(credentials)));
                super.start(explaining(listener, next.authority()), headers);
            }
        };
    }

    private String header(Login credentials) {
        try {
            header = credentials.header();
        } catch (IOException e) {
            LOG.warn("Keeping the earlier token: {}", e.getMessage());
        }
        return header;
    }

    private static <R> ClientCall.Listener<R> explaining(ClientCall.Listener<R> listener, String broker) {
        return new SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata trailers) {
                Optional<String> reason = Optional.ofNullable(status.getCause()).flatMap(SecureChannels::rejection);
                if (reason.isEmpty()) {
                    super.onClose(status, trailers);
                    return;
                }
                StatusRuntimeException error = StatusErrors.toStatus(FlotillaError.notApplied(
                        ErrorCode.SSL_AUTHENTICATION_FAILED, "TLS with " + broker + " failed: " + reason.get()));
                super.onClose(error.getStatus(), Objects.requireNonNull(error.getTrailers()));
            }
        };
    }

    /** The reason if a certificate or the handshake was rejected; empty for other failures, such as a timeout. */
    private static Optional<String> rejection(Throwable failure) {
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            String message = String.valueOf(cause.getMessage());
            if (cause instanceof CertificateException) {
                return Optional.of(message);
            }
            if (cause instanceof SSLException
                    && CERTIFICATE_ALERT.matcher(message).find()) {
                return Optional.of(
                        "the broker rejected this client's certificate; its log has the reason (" + message + ")");
            }
            if (cause instanceof SSLException
                    && HANDSHAKE_ALERT.matcher(message).find()) {
                return Optional.of("the broker rejected the handshake; check that ssl.cipher.suites on both sides"
                        + " share a suite that fits its key, and whether it requires a certificate (" + message + ")");
            }
        }
        return Optional.empty();
    }
}
