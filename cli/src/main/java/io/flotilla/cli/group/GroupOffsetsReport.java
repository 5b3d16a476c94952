package io.flotilla.cli.group;

import io.flotilla.cli.common.Report;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.CommittedOffset;
import io.flotilla.client.ConsumerGroupDescription;
import io.flotilla.client.GroupMemberDescription;
import io.flotilla.client.OffsetSpec;
import io.flotilla.client.PartitionLag;
import io.flotilla.client.TopicPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The committed offset, lag and owner of each partition of some groups. */
final class GroupOffsetsReport implements Report {
    private static final double MS_PER_SECOND = 1e3;

    private final List<Row> rows;
    private final boolean verbose;

    private GroupOffsetsReport(List<Row> rows, boolean verbose) {
        this.rows = rows;
        this.verbose = verbose;
    }

    /**
     * A partition that has a committed offset or is assigned to a member.
     *
     * @param lag null without a committed offset, or if the partition has no leader or its topic was deleted
     * @param end the log end offset; null if the partition has no leader or its topic was deleted
     */
    private record Row(
            String group,
            TopicPartition partition,
            @Nullable CommittedOffset committed,
            @Nullable PartitionLag lag,
            @Nullable Long end,
            @Nullable GroupMemberDescription reader) {}

    /** @param groups described with their lag */
    static GroupOffsetsReport of(Admin admin, List<ConsumerGroupDescription> groups, boolean verbose) {
        TreeSet<TopicPartition> uncommitted = new TreeSet<>();
        for (ConsumerGroupDescription group : groups) {
            group.members()
                    .forEach(member -> member.assigned().stream()
                            .filter(held -> !group.offsets().containsKey(held))
                            .forEach(uncommitted::add));
        }
        Map<TopicPartition, Long> ends = ReadablePartitions.offsets(admin, uncommitted, OffsetSpec.latest());
        List<Row> rows = new ArrayList<>();
        groups.forEach(group -> rows.addAll(rows(group, ends)));
        return new GroupOffsetsReport(rows, verbose);
    }

    private static List<Row> rows(ConsumerGroupDescription group, Map<TopicPartition, Long> ends) {
        Map<TopicPartition, GroupMemberDescription> readers = new TreeMap<>();
        group.members().forEach(member -> member.assigned().forEach(held -> readers.put(held, member)));
        TreeSet<TopicPartition> partitions = new TreeSet<>(group.offsets().keySet());
        partitions.addAll(readers.keySet());
        return partitions.stream()
                .map(partition -> {
                    CommittedOffset committed = group.offsets().get(partition);
                    PartitionLag lag =
                            committed == null ? null : committed.lag().orElse(null);
                    Long end = committed == null ? ends.get(partition) : lag == null ? null : lag.logEndOffset();
                    return new Row(group.group(), partition, committed, lag, end, readers.get(partition));
                })
                .toList();
    }

    @Override
    public Table table() {
        List<String> heads = new ArrayList<>(List.of("GROUP", "TOPIC", "PARTITION"));
        if (verbose) {
            heads.add("LEADER-EPOCH");
        }
        heads.addAll(
                List.of("CURRENT-OFFSET", "LOG-END-OFFSET", "LAG", "LAG-SECONDS", "CONSUMER-ID", "HOST", "CLIENT-ID"));
        Table table = new Table(heads.toArray(String[]::new));
        for (Row row : rows) {
            List<Object> cells = new ArrayList<>(List.of(
                    row.group(), row.partition().topic(), row.partition().partition()));
            CommittedOffset committed = row.committed();
            if (verbose) {
                boolean known = committed != null && committed.leaderEpoch().isPresent();
                cells.add(known && committed != null ? committed.leaderEpoch().getAsInt() : "-");
            }
            cells.add(committed == null ? "-" : committed.offset());
            PartitionLag lag = row.lag();
            cells.add(row.end() == null ? "-" : row.end());
            cells.add(lag == null ? "-" : lag.records());
            cells.add(lag == null ? "-" : String.format(Locale.ROOT, "%.1f", lag.ageMs() / MS_PER_SECOND));
            GroupMemberDescription reader = row.reader();
            cells.add(reader == null ? "-" : reader.memberId());
            cells.add(reader == null || reader.host().isEmpty() ? "-" : reader.host());
            cells.add(reader == null || reader.clientId().isEmpty() ? "-" : reader.clientId());
            table.row(cells.toArray());
        }
        return table;
    }

    @Override
    public List<Map<String, Object>> json() {
        return rows.stream().map(GroupOffsetsReport::json).toList();
    }

    private static Map<String, Object> json(Row row) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("group", row.group());
        json.put("topic", row.partition().topic());
        json.put("partition", row.partition().partition());
        CommittedOffset committed = row.committed();
        if (committed != null) {
            json.put("currentOffset", committed.offset());
            json.put("commitTimeMs", committed.commitTimeMs());
            json.put("metadata", committed.metadata());
            committed.leaderEpoch().ifPresent(epoch -> json.put("leaderEpoch", epoch));
        }
        if (row.end() != null) {
            json.put("logEndOffset", row.end());
        }
        PartitionLag lag = row.lag();
        if (lag != null) {
            json.put("lag", lag.records());
            json.put("lagSeconds", lag.ageMs() / MS_PER_SECOND);
        }
        GroupMemberDescription reader = row.reader();
        if (reader != null) {
            json.put("consumerId", reader.memberId());
            json.put("host", reader.host());
            json.put("clientId", reader.clientId());
        }
        return json;
    }
}
