package io.flotilla.cli.cluster;

import io.flotilla.cli.common.ClusterOptions;
import io.flotilla.cli.common.CommandFailure;
import io.flotilla.cli.common.OptionRules;
import io.flotilla.cli.common.OutputOptions;
import io.flotilla.cli.common.Table;
import io.flotilla.client.Admin;
import io.flotilla.client.FeatureDescription;
import io.flotilla.client.FeatureDescription.BrokerFeatures;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.TrashRules;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Describes the cluster's feature level, or upgrades it once every node runs a new version. */
@Command(
        name = "features",
        description = "Describe or upgrade the cluster's feature level.",
        mixinStandardHelpOptions = true)
public final class FeaturesCommand implements Callable<Integer> {
    private static final String TRASH_OFFER =
            "to keep deleted records in a trash for a day, run: flotilla configs --alter"
                    + " --entity-type brokers --entity-default --add-config log.trash.retention.ms="
                    + TrashRules.NEW_CLUSTER_RETENTION_MS;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec spec;

    @Mixin
    private ClusterOptions cluster = new ClusterOptions();

    @Mixin
    private OutputOptions output = new OutputOptions();

    @ArgGroup(multiplicity = "1")
    private Action action = new Action();

    static final class Action {
        @Option(names = "--describe", description = "print the feature level and each broker's supported range")
        private boolean describe;

        @Option(names = "--upgrade", description = "upgrade the feature level")
        private boolean upgrade;
    }

    @Option(
            names = "--level",
            paramLabel = "N",
            description = "with --upgrade: target level; default: the highest that all brokers support")
    private int level;

    @Override
    public Integer call() throws Exception {
        new OptionRules(spec).onlyWith(List.of("--upgrade"), "--level");
        try (Admin admin = new Admin(cluster.config(Map.of()))) {
            if (action.describe) {
                FeatureDescription features = admin.describeFeatures();
                output.print(spec.commandLine().getOut(), () -> table(features), () -> features);
            } else {
                int before = admin.describeFeatures().level();
                int now = admin.upgradeFeatures(level);
                spec.commandLine().getOut().println("the cluster runs at feature level " + now);
                if (level == 0 && now < FeatureRange.CURRENT.max()) {
                    spec.commandLine()
                            .getOut()
                            .println("this tool's version has level " + FeatureRange.CURRENT.max()
                                    + ", which needs upgraded nodes: upgrade all of them, then repeat this command");
                }
                if (before < FeatureRange.TRASH && now >= FeatureRange.TRASH) {
                    spec.commandLine().getOut().println(TRASH_OFFER);
                }
                spec.commandLine().getOut().flush();
                if (level == 0) {
                    checkNoBrokerIsBehind(admin.describeFeatures(), now);
                }
            }
        }
        return 0;
    }

    private static void checkNoBrokerIsBehind(FeatureDescription features, int reached) throws CommandFailure {
        int highest = features.brokers().stream()
                .mapToInt(BrokerFeatures::maxLevel)
                .max()
                .orElse(reached);
        if (reached < highest) {
            List<Integer> behind = features.brokers().stream()
                    .filter(broker -> broker.maxLevel() < highest)
                    .map(BrokerFeatures::brokerId)
                    .toList();
            throw new CommandFailure("feature level " + highest + " is not enabled, because brokers " + behind
                    + " last ran an older version. Upgrade or decommission them, and repeat this command; or pass"
                    + " --level " + reached + " to stay there");
        }
    }

    private static Table table(FeatureDescription features) {
        Table table = new Table("Broker", "MinLevel", "MaxLevel", "ClusterLevel");
        features.brokers()
                .forEach(
                        broker -> table.row(broker.brokerId(), broker.minLevel(), broker.maxLevel(), features.level()));
        return table;
    }
}
