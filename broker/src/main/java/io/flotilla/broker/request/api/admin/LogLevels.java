package io.flotilla.broker.request.api.admin;

import java.util.Map;
import java.util.Optional;

/** The loggers of this process whose levels may change at run time. Thread-safe. */
public interface LogLevels {
    String ROOT = "root";

    /** For a process whose logging library is unknown. */
    LogLevels NONE = new LogLevels() {
        @Override
        public Map<String, String> all() {
            return Map.of();
        }

        @Override
        public void set(String logger, Optional<String> level) {
            throw new IllegalArgumentException("there is no logger " + logger);
        }
    };

    /** The effective level of each logger, sorted by name. */
    Map<String, String> all();

    /** Without a level, the logger inherits its parent's. */
    void set(String logger, Optional<String> level);
}
