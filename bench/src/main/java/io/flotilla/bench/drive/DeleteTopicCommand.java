package io.flotilla.bench.drive;

import io.flotilla.bench.load.LoadAdmin;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Deletes the topic of a finished round. */
@Command(name = "delete-topic", description = "Request the deletion of a topic, and print requested.")
final class DeleteTopicCommand implements Callable<Integer> {
    @Mixin
    private DriveOptions options = new DriveOptions();

    @Override
    public Integer call() {
        try (LoadAdmin admin = options.admin()) {
            admin.deleteTopic(options.topic);
        } catch (RuntimeException e) {
            // Heavy writeback can delay the response past the timeout. The parent checks the files and retries.
            System.err.println("deleting topic " + options.topic + " failed: " + e);
        }
        System.out.println("requested");
        return 0;
    }
}
