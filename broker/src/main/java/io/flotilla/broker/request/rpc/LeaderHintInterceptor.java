package io.flotilla.broker.request.rpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.flotilla.broker.replication.partition.context.BrokerEndpoints;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.ClientListener;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.v1.LeaderHint;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Gives the leader hints in responses and statuses the endpoints of one client listener. Errors arise in partitions, in
 * coordinators and on other brokers, which do not know the caller's listener and name the default one. Thread-safe.
 */
public record LeaderHintInterceptor(ClientListener listener, BrokerEndpoints endpoints) implements ServerInterceptor {
    /** For each message type, the fields under which a hint can occur. */
    private static final Map<Descriptor, List<FieldDescriptor>> HINT_FIELDS = new ConcurrentHashMap<>();

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // the rewritten response has the same type
                    public void sendMessage(R response) {
                        super.sendMessage((R) rewrite(response));
                    }

                    @Override
                    public void close(Status status, Metadata trailers) {
                        super.close(status, status.isOk() ? trailers : rewrite(status, trailers));
                    }
                },
                headers);
    }

    Metadata rewrite(Status status, Metadata trailers) {
        FlotillaError error = StatusErrors.ofFailure(status.asRuntimeException(trailers));
        return error.leader()
                .map(hint -> error.withLeader(new io.flotilla.model.error.LeaderHint(
                        hint.brokerId(), endpoints.clientEndpoint(hint.brokerId(), listener), hint.leaderEpoch())))
                .map(hinted -> StatusErrors.toStatus(hinted).getTrailers())
                .orElse(trailers);
    }

    /** Returns the same object if it has no hint. */
    @SuppressWarnings("ReferenceEquality") // tells an unchanged part from a copy
    Object rewrite(Object value) {
        if (value instanceof LeaderHint hint) {
            return hint.toBuilder()
                    .setEndpoint(endpoints.clientEndpoint(hint.getBrokerId(), listener))
                    .build();
        } else if (value instanceof BatchesResponse response) {
            Object fields = rewrite(response.fields());
            return fields == response.fields() ? response : new BatchesResponse((Message) fields, response.batches());
        } else if (value instanceof Message message) {
            return rewriteFields(message);
        } else if (value instanceof List<?> items && items.stream().anyMatch(item -> rewrite(item) != item)) {
            return items.stream().map(this::rewrite).toList();
        }
        return value;
    }

    private Message rewriteFields(Message message) {
        Message result = message;
        for (FieldDescriptor field :
                HINT_FIELDS.computeIfAbsent(message.getDescriptorForType(), LeaderHintInterceptor::hintFields)) {
            if (field.isRepeated() || message.hasField(field)) {
                Object before = message.getField(field);
                Object after = rewrite(before);
                if (after != before) {
                    result = result.toBuilder().setField(field, after).build();
                }
            }
        }
        return result;
    }

    private static List<FieldDescriptor> hintFields(Descriptor type) {
        return type.getFields().stream()
                .filter(field -> leadsToHint(field, new HashSet<>()))
                .toList();
    }

    private static boolean leadsToHint(FieldDescriptor field, Set<Descriptor> visited) {
        if (field.getJavaType() != FieldDescriptor.JavaType.MESSAGE || !visited.add(field.getMessageType())) {
            return false;
        }
        return field.getMessageType().equals(LeaderHint.getDescriptor())
                || field.getMessageType().getFields().stream().anyMatch(inner -> leadsToHint(inner, visited));
    }
}
