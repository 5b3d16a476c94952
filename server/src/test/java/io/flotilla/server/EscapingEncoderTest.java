package io.flotilla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import io.flotilla.broker.request.security.AuditLog;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class EscapingEncoderTest {
    private static final String LONG = "topic " + "x".repeat(100_000) + " does not exist";

    @Test
    void longMessagesAndExceptionsLoseTheirMiddle() {
        assertThat(encode("io.flotilla.broker", new IllegalStateException(LONG)).lines())
                .filteredOn(line -> line.contains("topic x"))
                .hasSize(2)
                .allMatch(line -> line.length() < 8_100 && line.endsWith("x does not exist"));
    }

    @Test
    void auditLinesStayWhole() {
        assertThat(encode(AuditLog.LOGGER, new IllegalStateException())).startsWith(LONG);
    }

    private static String encode(String logger, Throwable failure) {
        var context = new LoggerContext();
        var encoder = new EscapingEncoder();
        encoder.setContext(context);
        encoder.setPattern("%msg%n%ex");
        encoder.start();
        return new String(
                encoder.encode(new LoggingEvent("", context.getLogger(logger), Level.WARN, LONG, failure, null)),
                StandardCharsets.UTF_8);
    }
}
