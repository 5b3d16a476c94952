import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apache.flink.api.common.JobID;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExternalizedCheckpointRetention;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.runtime.minicluster.MiniClusterConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink job that copies the topic "input" exactly once to two topics, which are named after the sink's two strategies
 * for transactional ids. For each line of stdin, "checkpoint" or "savepoint", it takes one and prints its path.
 */
final class FlinkCopy {
    private static final Duration NEVER = Duration.ofDays(1);

    private FlinkCopy() {}

    /** The arguments are the bootstrap servers, the folder for snapshots, and optionally the snapshot to restore. */
    public static void main(String[] args) throws Exception {
        Configuration config = new Configuration()
                .set(CheckpointingOptions.CHECKPOINTING_INTERVAL, NEVER)
                .set(CheckpointingOptions.MIN_PAUSE_BETWEEN_CHECKPOINTS, NEVER)
                .set(CheckpointingOptions.CHECKPOINTS_DIRECTORY, args[1])
                .set(
                        CheckpointingOptions.EXTERNALIZED_CHECKPOINT_RETENTION,
                        ExternalizedCheckpointRetention.RETAIN_ON_CANCELLATION)
                .set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        if (args.length > 2) {
            config.set(StateRecoveryOptions.SAVEPOINT_PATH, args[2]);
        }
        var cluster = new MiniCluster(new MiniClusterConfiguration.Builder()
                .setConfiguration(config)
                .setCommonBindAddress("127.0.0.1")
                .withRandomPorts()
                .build());
        cluster.start();
        JobID job = cluster.submitJob(job(args[0], config)).get().getJobID();
        var unused =
                cluster.requestJobResult(job).thenRun(() -> Runtime.getRuntime().halt(1));

        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            var path = command.equals("checkpoint")
                    ? cluster.triggerCheckpoint(job)
                    : cluster.triggerSavepoint(job, args[1], false, SavepointFormatType.CANONICAL);
            System.out.println(path.get());
        }
        cluster.close();
    }

    private static JobGraph job(String bootstrap, Configuration config) {
        var environment = new StreamExecutionEnvironment(config).setParallelism(1);
        KafkaSource<String> source = KafkaSource.<String>builder()
                .setBootstrapServers(bootstrap)
                .setTopics("input")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        var input = environment.fromSource(source, WatermarkStrategy.noWatermarks(), "input");
        for (TransactionNamingStrategy strategy : TransactionNamingStrategy.values()) {
            input.sinkTo(KafkaSink.<String>builder()
                    .setBootstrapServers(bootstrap)
                    .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                            .setTopic(strategy.name())
                            .setValueSerializationSchema(new SimpleStringSchema())
                            .build())
                    .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                    .setTransactionalIdPrefix(strategy.name())
                    .setTransactionNamingStrategy(strategy)
                    .build());
        }
        return environment.getStreamGraph().getJobGraph();
    }
}
