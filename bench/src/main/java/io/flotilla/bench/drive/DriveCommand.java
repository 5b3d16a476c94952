package io.flotilla.bench.drive;

import picocli.CommandLine.Command;

/** The load generators, which workloads run in separate processes. */
@Command(
        name = "drive",
        hidden = true,
        description = "Run one load generator against a running cluster.",
        subcommands = {
            ProduceCommand.class,
            PublishCommand.class,
            KeyedCommand.class,
            TailCommand.class,
            FillBacklogCommand.class,
            ConsumeCommand.class,
            ScanCommand.class,
            ReadBacklogCommand.class,
            QueueCommand.class,
            KvLoadCommand.class,
            RabbitQueueCommand.class,
            FirstAckCommand.class,
            AdminCommand.class,
            CreateAclsCommand.class,
            SteadyLoadCommand.class,
            GroupLoadCommand.class,
            CreateTopicCommand.class,
            DeleteTopicCommand.class,
            ShellCommand.class,
        })
public final class DriveCommand {}
