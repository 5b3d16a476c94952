package io.flotilla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.joran.spi.JoranException;
import com.google.common.collect.Iterators;
import com.google.common.io.Resources;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Client input cannot forge a line in the log of a node or of a tool. */
@ParameterizedClass
@ValueSource(strings = {"logback-server.xml", "tools"})
class LogEscapingTest {
    private static final String GROUP = "app\n2026-01-01 00:00:00.000 INFO  audit - event=change FORGED\n";

    private final String configuration;

    LogEscapingTest(String configuration) {
        this.configuration = configuration;
    }

    @Test
    void aMessageStaysOnOneLine() throws Exception {
        assertThat(encode(GROUP, null)).hasLineCount(1).contains("Group app\\u000A2026-01-01", "FORGED\\u000A joined");
    }

    @Test
    void terminalControlsAndUnicodeLineBreaksAreEscapedButLettersAreNot() throws Exception {
        String controls = new String(new int[] {'\r', 0x1B, 0x85, 0x2028, 0x202E}, 0, 5);

        assertThat(encode(controls + "é订单", null)).contains("\\u000D\\u001B\\u0085\\u2028\\u202Eé订单");
    }

    @Test
    void exceptionsTheirCausesAndSuppressedOnesAreEscaped() throws Exception {
        var failure = new IllegalStateException(GROUP, new IOException(GROUP));
        failure.addSuppressed(new IllegalArgumentException(GROUP));

        assertThat(encode("app", failure).lines().filter(line -> line.contains("FORGED")))
                .hasSize(3)
                .allMatch(line -> line.contains("Exception: app\\u000A2026"));
    }

    private String encode(String group, @Nullable Throwable failure) throws JoranException {
        var context = new LoggerContext();
        if (configuration.equals("tools")) {
            ToolLogging.apply(context);
        } else {
            var configurator = new JoranConfigurator();
            configurator.setContext(context);
            configurator.doConfigure(Resources.getResource(configuration));
        }
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        var appender = (OutputStreamAppender<ILoggingEvent>) Iterators.getOnlyElement(root.iteratorForAppenders());
        var event = new LoggingEvent("", root, Level.WARN, "Group {} joined", failure, new Object[] {group});
        return new String(appender.getEncoder().encode(event), UTF_8);
    }
}
