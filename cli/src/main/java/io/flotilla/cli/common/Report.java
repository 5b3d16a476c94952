package io.flotilla.cli.common;

import java.util.List;
import java.util.Map;

/** A report, as a table or as JSON. */
public interface Report {
    /** Has the columns of Kafka's tool, if there is one. */
    Table table();

    /** A map for each row. */
    List<Map<String, Object>> json();
}
