package io.flotilla.cli.group;

import io.flotilla.cli.common.CsvFile;
import io.flotilla.cli.common.Table;
import io.flotilla.client.TopicPartition;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The result of an offset reset. Its CSV form is Kafka's: {@code topic,partition,offset} for one group, and
 * {@code group,topic,partition,offset} for several.
 *
 * @param offsets by group and partition
 */
record ResetFile(Map<String, Map<TopicPartition, Long>> offsets) {
    void print(PrintWriter out) {
        offsets.forEach((group, partitions) -> partitions.forEach((partition, offset) -> {
            String line = partition.topic() + "," + partition.partition() + "," + offset;
            out.println(offsets.size() == 1 ? line : CsvFile.quote(group) + "," + line);
        }));
        out.flush();
    }

    Table table() {
        Table table = new Table("GROUP", "TOPIC", "PARTITION", "NEW-OFFSET");
        offsets.forEach((group, partitions) -> partitions.forEach(
                (partition, offset) -> table.row(group, partition.topic(), partition.partition(), offset)));
        return table;
    }

    List<Map<String, Object>> json() {
        List<Map<String, Object>> rows = new ArrayList<>();
        offsets.forEach((group, partitions) -> partitions.forEach((partition, offset) -> {
            Map<String, Object> row = new LinkedHashMap<>();
            row.put("group", group);
            row.put("topic", partition.topic());
            row.put("partition", partition.partition());
            row.put("newOffset", offset);
            rows.add(row);
        }));
        return rows;
    }
}
