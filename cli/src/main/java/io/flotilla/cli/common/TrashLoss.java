package io.flotilla.cli.common;

import io.flotilla.client.Admin;
import io.flotilla.client.TrashAdmin;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.server.retention.TrashContents;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;

/** Says which removed records can no longer be restored once some entries leave the trash. */
public final class TrashLoss {
    private TrashLoss() {}

    /** Warns of the records that leave the cluster with these brokers. It never fails their removal. */
    public static void warnOfRemoval(Admin admin, List<Integer> brokers, PrintWriter err) {
        if (brokers.isEmpty()) {
            return;
        }
        List<String> warnings = new ArrayList<>();
        try {
            TrashAdmin.Listing listing = admin.trash().list("");
            List<String> lost = TrashContents.losses(listing, found -> brokers.contains(found.brokerId()));
            if (!lost.isEmpty()) {
                warnings.add("warning: only the trash of brokers " + brokers + " is known to have these records:");
                lost.forEach(line -> warnings.add("  " + line));
            }
            listing.failures().forEach((broker, reason) -> {
                if (brokers.contains(broker)) {
                    warnings.add(unlisted(List.of(broker), reason));
                }
            });
        } catch (FlotillaException e) {
            if (e.error().code() != ErrorCode.UNSUPPORTED_VERSION) { // such a cluster has no trash
                warnings.add(unlisted(brokers, e.error().message()));
            }
        }
        if (!warnings.isEmpty()) {
            warnings.forEach(err::println);
            err.println("A broker that is removed takes its trash with it. To keep such records, run"
                    + " 'flotilla trash --restore TOPIC' while it runs; if it has left, start it again with its data.");
            err.flush();
        }
    }

    private static String unlisted(List<Integer> brokers, String reason) {
        return "warning: the trash of brokers " + brokers + " may have the only copy of removed records, and cannot be"
                + " listed: " + reason;
    }
}
