package io.flotilla.kafkasuites.seam;

import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;
import static org.mockito.Mockito.withSettings;

import io.flotilla.kafkasuites.cluster.Cluster;
import io.flotilla.kafkasuites.cluster.Findings.NotApplicable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ResultOrError;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.jspecify.annotations.Nullable;
import org.mockito.invocation.InvocationOnMock;

/** What a test reads from Kafka's controller, as far as a broker can tell it. */
final class ControllerParts {
    private ControllerParts() {}

    static @Nullable Object get(String part) throws Exception {
        return switch (part) {
            case "authorizerPlugin", "socketServer" ->
                new BrokerParts(Cluster.running().anyBroker(), null).call(part, new Object[0], SocketServer.class);
            case "controller" ->
                mock(Controller.class, withSettings().stubOnly().defaultAnswer(ControllerParts::call));
            case "raftManager" -> raftManager();
            default -> throw new NotApplicable("controller." + part);
        };
    }

    /** Tests wait for a leader, which exists once the controller has started. */
    static KafkaRaftManager<?> raftManager() {
        KafkaRaftManager<?> manager = mock(KafkaRaftManager.class, RETURNS_DEEP_STUBS);
        when(manager.client().leaderAndEpoch())
                .thenReturn(new LeaderAndEpoch(OptionalInt.of(Cluster.CONTROLLER_ID), 1));
        return manager;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the mock returns it
    private static Object call(InvocationOnMock call) throws IOException {
        String method = call.getMethod().getName();
        if (method.equals("isActive")) {
            return true;
        } else if (!method.matches("find(All)?TopicIds")) {
            throw new NotApplicable("controller." + method);
        }
        Map<String, Object> ids = new HashMap<>();
        for (var topic : Cluster.running().anyBroker().metadata().topics()) {
            ids.put(topic.name(), method.contains("All") ? topic.topicId() : ResultOrError.of(topic.topicId()));
        }
        return CompletableFuture.completedFuture(ids);
    }
}
