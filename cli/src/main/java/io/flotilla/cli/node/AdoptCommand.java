package io.flotilla.cli.node;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.client.Admin;
import io.flotilla.client.RemoteStorageDescription;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.time.SystemClock;
import io.flotilla.server.input.ErrorMessages;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Ends a restore; see docs/operate/backup.md. */
@Command(
        name = "adopt",
        description = "Let a restored cluster expire records, and delete the original's checkpoints and objects."
                + " The original must never run again.")
final class AdoptCommand implements Callable<Integer> {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private ClusterOptions cluster;

    @Option(names = "--dry-run", description = "only say what would be deleted")
    private boolean dryRun;

    @Option(names = "--expiry-only", description = "let records expire, but leave the original's objects alone")
    private boolean expiryOnly;

    @Option(names = "--force", description = "also if records expire that the original cluster may have kept")
    private boolean force;

    @Override
    public Integer call() throws IOException, CommandFailure {
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            RemoteStorageDescription storage = admin.describeRemoteStorage();
            if (storage.expiryHeld()) {
                preview(admin, storage);
            } else if (dryRun || expiryOnly) {
                say("Expiry is not on hold.");
            }
            List<RemoteStorageDescription.Pin> pins = expiryOnly ? List.of() : admin.listBlockingPins();
            if (dryRun) {
                if (!expiryOnly && !storage.inherited().isEmpty()) {
                    say("Adopting would delete the checkpoints in the folders " + storage.inherited()
                            + ". Whether their clusters have stopped is checked only then.");
                }
                report(pins);
                return 0;
            } else if (!expiryOnly) {
                List<String> adopted = admin.adoptRemoteStorage();
                say(
                        adopted.isEmpty()
                                ? "There is no earlier folder to adopt."
                                : "Adopted the folders " + adopted + ".");
                if (!adopted.isEmpty() && pins.isEmpty()) {
                    say("The next sweeps delete their checkpoints.");
                }
                report(pins);
            } else if (storage.expiryHeld()) {
                admin.resumeExpiry();
            }
            if (storage.expiryHeld()) {
                say("Expiry has resumed.");
            }
            return 0;
        }
    }

    private void report(List<RemoteStorageDescription.Pin> pins) {
        if (!pins.isEmpty()) {
            say("No object in a folder is deleted while the folder has a pin. To remove the pins:");
        }
        for (var pin : pins) {
            say("  flotilla backup unpin --config FILE --checkpoint " + pin.checkpoint() + " --name " + pin.name());
        }
    }

    private void requireForce(String cause, String remedy) throws CommandFailure {
        String reason = "cannot find out which records would expire: " + cause;
        if (!force || dryRun) {
            throw new CommandFailure(reason + "; " + remedy + ", or adopt with --force");
        }
        say("Warning: " + reason);
    }

    private void preview(Admin admin, RemoteStorageDescription storage) throws CommandFailure {
        if (storage.hiddenTopics() > 0) {
            requireForce(
                    "ACLs hide " + storage.hiddenTopics() + " of the topics from you",
                    "use a principal with Describe and DescribeConfigs on all topics");
            return;
        }
        Map<String, String> savedDefaults = storage.savedDefaults();
        AdoptionPreview preview;
        try {
            preview = new AdoptionPreview(admin, savedDefaults, new SystemClock().wallMs());
        } catch (FlotillaException e) {
            requireForce(String.valueOf(e.getMessage()), "retry");
            return;
        }
        say(preview.lines.isEmpty() ? "No record is due to expire." : "Retention will delete records of these topics:");
        preview.lines.forEach(line -> say("  " + line));
        if (savedDefaults.isEmpty()) {
            say("The backup had no settings, so check that the brokers' retention is the original's.");
        }
        say("The offsets of groups that were empty for offsets.retention.minutes expire too.");
        if (!preview.doubtful.isEmpty() && !force) {
            throw new CommandFailure("nothing was changed: the original cluster may have kept the records of "
                    + ErrorMessages.excerpt(preview.doubtful.toString())
                    + ". Set their retention, or log.retention.ms for all brokers, with flotilla configs;"
                    + " or let them expire with --force");
        }
    }

    private void say(String line) {
        spec.commandLine().getOut().println(line);
        spec.commandLine().getOut().flush();
    }
}
