package io.flotilla.cli.group;

import io.flotilla.cli.common.Table;
import java.util.List;
import java.util.Map;

/** A report on groups, as a table or as JSON. */
interface GroupReport {
    /** A table with the columns of Kafka's tool. */
    Table table();

    /** A map for each row. */
    List<Map<String, Object>> json();
}
