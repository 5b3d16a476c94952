package io.flotilla.cli.common;

import com.google.common.base.CaseFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A report whose table and JSON have the same columns: startOffset in JSON is START-OFFSET in the table. */
public final class RowsReport implements Report {
    private final List<String> keys;
    private final List<Map<String, Object>> rows = new ArrayList<>();

    /** @param keys separated by spaces */
    public RowsReport(String keys) {
        this.keys = List.of(keys.split(" ", -1));
    }

    /** @param cells null for an unknown value; those beyond the last column are ignored */
    public void row(@Nullable Object... cells) {
        Map<String, Object> row = new TreeMap<>();
        for (int i = 0; i < keys.size(); i++) {
            if (cells[i] != null) {
                row.put(keys.get(i), cells[i]);
            }
        }
        rows.add(row);
    }

    @Override
    public Table table() {
        var table = new Table(keys.stream()
                .map(key ->
                        CaseFormat.LOWER_CAMEL.to(CaseFormat.LOWER_HYPHEN, key).toUpperCase(Locale.ROOT))
                .toArray(String[]::new));
        rows.forEach(row ->
                table.row(keys.stream().map(key -> row.getOrDefault(key, "-")).toArray()));
        return table;
    }

    @Override
    public List<Map<String, Object>> json() {
        return rows;
    }
}
