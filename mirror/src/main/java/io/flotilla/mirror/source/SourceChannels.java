package io.flotilla.mirror.source;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import com.google.common.reflect.Reflection;
import io.flotilla.model.text.Suggestion;
import java.lang.reflect.InvocationTargetException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.regex.Pattern;
import javax.security.auth.Subject;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.common.network.SaslChannelBuilder;
import org.apache.kafka.common.network.TransportLayer;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.authenticator.SaslClientAuthenticator;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/** Sets up TLS and SASL from {@link Credentials}, without logging or quoting them. */
final class SourceChannels {
    /** Kafka's network classes log every failed attempt. The mirror reports a failure once, with its remedy. */
    static final LogContext SILENT = new LogContext() {
        @Override
        public Logger logger(Class<?> type) {
            return NOPLogger.NOP_LOGGER;
        }
    };

    private static final Pattern USED_KEY = Pattern.compile("security\\.protocol|(ssl|sasl)\\..*");
    static final Pattern SECRET_SETTING = Pattern.compile("(?i)(password|secret|\\.key)\\s*[=:]");

    private static final List<String> MECHANISMS =
            List.of("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER", "GSSAPI");

    private SourceChannels() {}

    /**
     * Blocks to read key stores and to log in to Kerberos.
     *
     * @param checkSize receives the size of each SASL response before it is allocated, and throws to reject it
     */
    static ChannelBuilder builder(Credentials credentials, IntConsumer checkSize) {
        try {
            AbstractConfig config = parse(credentials);
            var protocol = SecurityProtocol.forName(config.getString(AdminClientConfig.SECURITY_PROTOCOL_CONFIG));
            if (protocol == SecurityProtocol.PLAINTEXT || protocol == SecurityProtocol.SSL) {
                return ClientUtils.createChannelBuilder(config, Time.SYSTEM, SILENT);
            }
            JaasContext jaas = jaas(config);
            var builder = new BoundedSasl(protocol, mechanism(config, jaas), jaas, checkSize);
            builder.configure(config.values());
            return builder;
        } catch (KafkaException | IllegalArgumentException e) {
            throw SourceErrors.exception(
                    credentials + " cannot be used: " + credentials.redactor().apply(SourceErrors.rootMessage(e)) + " ("
                            + Throwables.getRootCause(e).getClass().getSimpleName() + ")");
        }
    }

    private static AbstractConfig parse(Credentials credentials) {
        ConfigDef definition = AdminClientConfig.configDef();
        Map<String, String> used = new HashMap<>();
        credentials.properties().forEach((key, value) -> {
            ConfigDef.ConfigKey known = definition.configKeys().get(key);
            if (known != null && USED_KEY.matcher(key).matches()) {
                // Kafka's errors quote every value that is not a password.
                if (known.type != ConfigDef.Type.PASSWORD
                        && SECRET_SETTING.matcher(value).find()) {
                    throw SourceErrors.exception(credentials + ": the value of " + key
                            + " contains another setting; end its line, without a backslash");
                }
                used.put(key, value);
            }
        });
        if (!used.isEmpty() && !used.containsKey(AdminClientConfig.SECURITY_PROTOCOL_CONFIG)) {
            throw SourceErrors.exception(credentials + ": set security.protocol to SSL, SASL_SSL or SASL_PLAINTEXT");
        }
        return new AbstractConfig(definition, used, /* doLog= */ false);
    }

    /**
     * Kafka's client reports an unknown mechanism as a failure to connect. A plug-in may have a mechanism of its own.
     */
    private static String mechanism(AbstractConfig config, JaasContext jaas) {
        String key = SaslConfigs.SASL_MECHANISM;
        String mechanism = config.getString(key);
        String module = jaas.configurationEntries().get(0).getLoginModuleName();
        boolean kafkas = module.startsWith("org.apache.kafka.");
        String known = String.join(", ", MECHANISMS);
        if (kafkas && !config.originals().containsKey(key)) {
            throw new IllegalArgumentException(key + " is missing; set it to one of " + known);
        }
        if ((kafkas || module.endsWith(".Krb5LoginModule")) && !MECHANISMS.contains(mechanism)) {
            throw new IllegalArgumentException(key + "=" + mechanism + " is not one of " + known
                    + Suggestion.nearest(Ascii.toUpperCase(mechanism), MECHANISMS)
                            .map(near -> "; did you mean " + near + "?")
                            .orElse(""));
        }
        return mechanism;
    }

    private static JaasContext jaas(AbstractConfig config) {
        // Kafka would fall back to the JVM's JAAS file, which is not tied to a source.
        if (config.getPassword(SaslConfigs.SASL_JAAS_CONFIG) == null) {
            throw new IllegalArgumentException("sasl.jaas.config is missing");
        }
        try {
            return JaasContext.loadClientContext(config.values());
        } catch (KafkaException | IllegalArgumentException quotesTokens) {
            throw new IllegalArgumentException("sasl.jaas.config is malformed; write it on one line, as"
                    + " LOGIN_MODULE required username=\"...\" password=\"...\";");
        }
    }

    /** Kafka's SASL client allocates whatever size it reads, regardless of the selector's limit. */
    private static final class BoundedSasl extends SaslChannelBuilder {
        private final IntConsumer checkSize;

        BoundedSasl(SecurityProtocol protocol, String mechanism, JaasContext jaas, IntConsumer checkSize) {
            super(
                    ConnectionMode.CLIENT,
                    Map.of(mechanism, jaas),
                    protocol,
                    null,
                    false,
                    mechanism,
                    null,
                    null,
                    null,
                    Time.SYSTEM,
                    SILENT,
                    null);
            this.checkSize = checkSize;
        }

        @Override
        protected SaslClientAuthenticator buildClientAuthenticator(
                Map<String, ?> configs,
                AuthenticateCallbackHandler handler,
                String id,
                String host,
                String service,
                TransportLayer transport,
                Subject subject) {
            TransportLayer checked = Reflection.newProxy(TransportLayer.class, (proxy, method, arguments) -> {
                try {
                    Object result = method.invoke(transport, arguments);
                    // Only a size prefix is four bytes long.
                    if (method.getName().equals("read")
                            && arguments[0] instanceof ByteBuffer buffer
                            && buffer.capacity() == Integer.BYTES
                            && !buffer.hasRemaining()) {
                        checkSize.accept(buffer.getInt(0));
                    }
                    return result;
                } catch (InvocationTargetException e) {
                    throw e.getTargetException();
                }
            });
            return super.buildClientAuthenticator(configs, handler, id, host, service, checked, subject);
        }
    }
}
