package io.flotilla.kafka.security;

import com.google.common.base.Strings;
import io.flotilla.broker.request.security.Authenticator;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;
import org.apache.kafka.common.security.JaasUtils;

/** The options of a broker's Krb5LoginModule that matter for accepting tickets. The module itself never runs. */
public record KerberosJaas(String principal, String keyTab) {
    private static final String MODULE = "com.sun.security.auth.module.Krb5LoginModule";
    private static final String EXAMPLE =
            MODULE + " required useKeyTab=true keyTab=\"FILE\" principal=\"kafka/HOST@REALM\";";
    private static final String KEY = "gssapi.sasl.jaas.config";

    /** As in "Line 3:", in the language of the JVM. */
    private static final Pattern LINE = Pattern.compile("\\t\\p{L}*\\h?(\\d+)\\h?\\p{L}*:");

    /**
     * Reads {@code inline} or, if that is empty, the section LISTENER.KafkaServer or KafkaServer of the JVM's JAAS
     * file.
     *
     * @throws IllegalArgumentException without the parser's message, which may quote another module's password
     */
    public static KerberosJaas load(String listener, String inline) {
        var name = new ListenerName(listener);
        JaasContext context;
        try {
            context = JaasContext.loadServerContext(
                    name, Authenticator.GSSAPI, inline.isEmpty() ? Map.of() : Map.of(KEY, new Password(inline)));
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(inline.isEmpty() ? fileProblem(name, e) : "write it as " + EXAMPLE);
        }
        UnaryOperator<String> option =
                key -> Strings.nullToEmpty(JaasContext.configEntryOption(context.configurationEntries(), key, MODULE));
        var jaas = new KerberosJaas(option.apply("principal"), option.apply("keyTab"));
        if (jaas.principal.isEmpty() || jaas.keyTab.isEmpty()) {
            throw new IllegalArgumentException((inline.isEmpty() ? "the JAAS section " + context.name() : "it")
                    + " needs a keyTab and a principal, as in " + EXAMPLE);
        }
        return jaas;
    }

    private static String fileProblem(ListenerName listener, RuntimeException failure) {
        String file = System.getProperty(JaasUtils.JAVA_LOGIN_CONFIG_PARAM);
        if (file == null) {
            return "set " + listener.configPrefix() + KEY + ", or name a JAAS file with KAFKA_OPTS=-D"
                    + JaasUtils.JAVA_LOGIN_CONFIG_PARAM + "=FILE";
        }
        Matcher line = LINE.matcher(String.valueOf(failure.getMessage()));
        String problem = line.find()
                ? "has a syntax error on line " + line.group(1)
                : failure instanceof SecurityException
                        ? "is missing, unreadable or incomplete"
                        : "has no usable section";
        return "the JAAS file " + file + " " + problem
                + "; it needs, in UTF-8 without a byte order mark: KafkaServer { " + EXAMPLE + " };";
    }
}
