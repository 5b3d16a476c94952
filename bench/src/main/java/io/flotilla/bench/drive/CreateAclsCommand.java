package io.flotilla.bench.drive;

import io.flotilla.bench.load.KafkaAcls;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Creates the ACLs for {@code --secure}, with Kafka's admin client against either system. */
@Command(name = "create-acls", description = "Allow the load generator its topics and groups.")
final class CreateAclsCommand implements Callable<Integer> {
    @Mixin
    private DriveOptions options = new DriveOptions();

    @Option(names = "--principal", required = true)
    private String principal = "";

    @Override
    public Integer call() {
        KafkaAcls.create(options.bootstrap, principal, options.topic);
        System.out.println("created");
        return 0;
    }
}
