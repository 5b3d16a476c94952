package io.flotilla.broker.request.security;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.image.BrokerConfigKey;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.time.Clock;
import io.flotilla.proto.v1.AclBinding;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/** Logs denials and administrative changes to the logger {@code io.flotilla.audit}, one line each. Thread-safe. */
public final class AuditLog {
    public static final String LOGGER = "io.flotilla.audit";

    /** Any client can cause denials, so they must not be able to fill the disk. */
    static final int DENIALS_PER_SECOND_MAX = 100;

    private static final int VALUE_CHARS_MAX = 2_000;

    private final Consumer<String> sink;
    private final Clock clock;
    private final BooleanSupplier enabled;
    private final LongAdder denials = new LongAdder();
    private final LongAdder failedLogins = new LongAdder();
    private long second;
    private int logged;
    private long suppressed;

    public AuditLog(Consumer<String> sink, Clock clock) {
        this(sink, clock, () -> true);
    }

    private AuditLog(Consumer<String> sink, Clock clock, BooleanSupplier enabled) {
        this.enabled = enabled;
        this.sink = sink;
        this.clock = clock;
    }

    /** @param enabled while it is false, only events about security settings are logged */
    public static AuditLog toLogger(Clock clock, BooleanSupplier enabled) {
        return new AuditLog(LoggerFactory.getLogger(LOGGER)::info, clock, enabled);
    }

    /** The cluster has a new value of a security key, whether from a request or from the nodes' files. */
    public void settingChanged(BrokerConfigKey key, String old, String now) {
        sink.accept("event=setting key=" + key.key() + " old=" + quote(old, Integer.MAX_VALUE) + " new="
                + quote(now, Integer.MAX_VALUE));
    }

    /** This node was started with its own value of a security key. */
    public void overridden(BrokerConfigKey key, String value) {
        sink.accept("event=override key=" + key.key() + " value=" + quote(value, Integer.MAX_VALUE));
    }

    void denied(CallContext caller, AclOperation operation, Resource resource) {
        denials.increment();
        limited(() -> "event=denied " + describe(caller) + " operation=" + operation + " resource="
                + quote(resource.type() + ":" + resource.name()));
    }

    public void authenticationFailed(String host, String reason) {
        failedLogins.increment();
        limited(() -> "event=authentication_failed host=" + quote(host) + " reason=" + quote(reason));
    }

    /**
     * Logs an authorized change once its result is known.
     *
     * @param request must hold no secret
     */
    public <R> CompletableFuture<R> change(CallContext caller, Message request, CompletionStage<R> result) {
        // Security changes are never truncated: each grant must be logged, and only admins can send them.
        boolean security = isAboutSecurity(request);
        if (!security && !enabled.getAsBoolean()) {
            return result.toCompletableFuture();
        }
        return result.toCompletableFuture().whenComplete((response, failure) -> {
            Set<String> errors = new TreeSet<>();
            if (failure == null) {
                collectErrors(response, errors);
            } else {
                errors.add(
                        Throwables.getRootCause(failure) instanceof FlotillaException known
                                ? known.error().code().name()
                                : ErrorCode.UNKNOWN_SERVER_ERROR.name());
            }
            String text = TextFormat.printer()
                    .emittingSingleLine(true)
                    .printToString(request)
                    .strip();
            int charsMax = security ? Integer.MAX_VALUE : VALUE_CHARS_MAX;
            sink.accept("event=change " + describe(caller) + " action="
                    + request.getDescriptorForType().getName().replace("Request", "") + " result="
                    + (errors.isEmpty() ? "OK" : String.join(",", errors)) + " request=" + quote(text, charsMax));
        });
    }

    private boolean isAboutSecurity(Message request) {
        if (request instanceof AlterConfigsRequest configs) {
            return configs.getAlterationsList().stream()
                    .filter(alteration ->
                            alteration.getResource().getType() == ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER)
                    .flatMap(alteration -> alteration.getChangesList().stream())
                    .flatMap(change -> BrokerConfigKey.named(change.getKey()).stream())
                    .anyMatch(BrokerConfigKey::isSecurityKey);
        }
        return enabled.getAsBoolean()
                && request.getDescriptorForType()
                        .getFile()
                        .equals(AclBinding.getDescriptor().getFile());
    }

    private static void collectErrors(Object value, Set<String> errors) {
        if (value instanceof io.flotilla.proto.v1.Error error) {
            errors.add(error.getReason());
        } else if (value instanceof Message message) {
            message.getAllFields().values().forEach(field -> collectErrors(field, errors));
        } else if (value instanceof List<?> list) {
            list.forEach(element -> collectErrors(element, errors));
        }
    }

    private synchronized void limited(Supplier<String> line) {
        if (!enabled.getAsBoolean()) {
            return;
        }
        long now = TimeUnit.NANOSECONDS.toSeconds(clock.nanos());
        if (now != second) {
            second = now;
            logged = 0;
        }
        if (++logged > DENIALS_PER_SECOND_MAX) {
            suppressed++;
            return;
        }
        sink.accept(line.get() + (suppressed > 0 ? " suppressed=" + suppressed : ""));
        suppressed = 0;
    }

    private static String describe(CallContext caller) {
        return "principal=" + quote(Authorizer.principal(caller.principal())) + " host=" + quote(caller.host())
                + " client_id=" + quote(caller.clientId());
    }

    private static String quote(String text) {
        return quote(text, VALUE_CHARS_MAX);
    }

    /** A JSON string in ASCII, so that client input cannot forge a line or a field. */
    private static String quote(String text, int charsMax) {
        var quoted = new StringBuilder("\"");
        Ascii.truncate(text, charsMax, "...").chars().forEach(c -> {
            if (c < ' ' || c > '~') {
                quoted.append(String.format("\\u%04x", c));
            } else {
                quoted.append(c == '"' || c == '\\' ? "\\" : "").append((char) c);
            }
        });
        return quoted.append('"').toString();
    }

    public long denials() {
        return denials.sum();
    }

    public long failedLogins() {
        return failedLogins.sum();
    }
}
