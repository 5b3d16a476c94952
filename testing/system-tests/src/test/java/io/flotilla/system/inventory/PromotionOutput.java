package io.flotilla.system.inventory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads what flotilla mirror printed, and lets a check accept the differences that it names. */
record PromotionOutput(String text) {
    /** A pattern of the output, and that of the facts which it explains, with $1 for its first group. */
    private static final Map<String, String> NOT_COPIED = Map.of(
            "Cluster and topic ids, brokers and replica assignments are this cluster's own",
            "cluster id|(topic|replicas|broker|voter) .*|config topic __.*"
                    + "|config broker . ((cluster|node|broker).id"
                    + "|.*listeners?|.*log.dirs?|controller.quorum.*|remote.storage.uri)",
            "Transactional ids and aborted records are not copied",
            "transaction .*|record payments payment=aborted|end payments-0",
            "key-value store: its keys",
            "key .*",
            "key-value store: .*ACLs",
            "acl .*KEY.*",
            "schema registry: its modes are not copied",
            "mode .*",
            "user (\\w+): its password is not copied",
            "user $1",
            "quota \\w+ of \\{(.*?)}: it is not copied",
            "quota .$1.",
            "broker config ([\\w.]+)=",
            "config (brokers|broker .) $1",
            "(topic|group) (\\S+): ([\\w.]+)=\\S+ is not copied",
            "config $1 $2 $3");

    void explain(InventoryCheck check, Inventory before, Instant cutOff) {
        assertThat(text).contains("may be stored twice");
        check.printedRepeatedSends(cutOff);
        List<String> named = new ArrayList<>();
        NOT_COPIED.forEach((line, facts) -> Pattern.compile(line)
                .matcher(text)
                .results()
                .forEach(match -> named.add(match.group().replaceFirst(line, facts))));
        named.forEach(check::printedNotCopied);
        // A copy sets the values that its source inherits.
        before.facts().forEach((fact, value) -> {
            if (fact.startsWith("config topic ") && named.stream().noneMatch(fact::matches)) {
                check.printed(fact, Pattern.quote(value.substring(0, value.lastIndexOf(" from "))) + " from \\w+");
            }
        });
    }

    /** The time since which a forced promotion may lack the source's work. */
    Instant lastCopied() {
        Matcher time = Pattern.compile("last copied at (\\S+Z)").matcher(text);
        assertThat(time.find()).as(text).isTrue();
        return Instant.parse(time.group(1));
    }
}
