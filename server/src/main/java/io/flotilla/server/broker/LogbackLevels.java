package io.flotilla.server.broker;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.flotilla.broker.request.api.admin.LogLevels;
import io.flotilla.broker.request.security.AuditLog;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.LoggerFactory;

/**
 * Exposes only Flotilla's own loggers, with their common parent as the root: Netty, gRPC, Ratis and kafka-clients log
 * frames, entries and configs that hold credentials. The audit log keeps its level.
 */
final class LogbackLevels implements LogLevels {
    private static final String PARENT = "io.flotilla";

    private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();

    @Override
    public Map<String, String> all() {
        Map<String, String> levels = new TreeMap<>();
        levels.put(ROOT, context.getLogger(PARENT).getEffectiveLevel().toString());
        context.getLoggerList().stream()
                .filter(logger -> logger.getName().startsWith(PARENT + ".")
                        && !logger.getName().equals(AuditLog.LOGGER))
                .forEach(logger ->
                        levels.put(logger.getName(), logger.getEffectiveLevel().toString()));
        return levels;
    }

    @Override
    public void set(String logger, Optional<String> level) {
        Logger audit = context.getLogger(AuditLog.LOGGER);
        audit.setLevel(audit.getEffectiveLevel());
        // Logback has no FATAL, and fatal faults are logged as errors.
        context.getLogger(logger.equals(ROOT) ? PARENT : logger)
                .setLevel(level.map(name -> Level.toLevel(name, Level.ERROR)).orElse(null));
    }
}
