package io.flotilla.cli.cluster;

import io.flotilla.cli.common.Table;
import io.flotilla.client.BrokerLogDirs;
import io.flotilla.client.LogDirDescription;
import io.flotilla.client.LogDirDescription.Scrub;
import io.flotilla.client.LogDirDescription.ScrubPass;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Formats the scrub results of log directories as a table or as JSON. */
final class ScrubView {
    private ScrubView() {}

    static Table table(List<BrokerLogDirs> brokers) {
        Table table = new Table(
                "Broker",
                "LogDir",
                "LastScrub",
                "Logs",
                "Bytes",
                "ComparedBytes",
                "DamagedLogs",
                "DifferentLogs",
                "Progress");
        for (BrokerLogDirs broker : brokers) {
            for (LogDirDescription dir : broker.dirs()) {
                Scrub scrub = dir.scrub();
                table.row(
                        broker.brokerId(),
                        dir.path(),
                        scrub.lastEnd().map(Object::toString).orElse("-"),
                        scrub.last().logs(),
                        scrub.last().bytes(),
                        scrub.last().comparedBytes(),
                        scrub.damagedLogs(),
                        scrub.differentLogs(),
                        scrub.present().map(pass -> progress(pass, dir)).orElse("-"));
            }
        }
        return table;
    }

    private static String progress(ScrubPass pass, LogDirDescription dir) {
        long percent = dir.logBytes() == 0 ? 100 : Math.min(100, 100 * pass.bytes() / dir.logBytes());
        return percent + "%";
    }

    static Map<String, Object> json(Scrub scrub) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("lastEnd", scrub.lastEnd().map(Object::toString).orElse(""));
        json.put("last", json(scrub.last()));
        json.put("running", scrub.present().isPresent());
        scrub.present().ifPresent(pass -> json.put("present", json(pass)));
        json.put("damagedLogs", scrub.damagedLogs());
        json.put("differentLogs", scrub.differentLogs());
        return json;
    }

    private static Map<String, Object> json(ScrubPass pass) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("logs", pass.logs());
        json.put("bytes", pass.bytes());
        json.put("comparedBytes", pass.comparedBytes());
        json.put("damagedLogs", pass.damagedLogs());
        json.put("differentLogs", pass.differentLogs());
        return json;
    }
}
