package io.flotilla.broker.coordinator.transaction.core;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.model.id.PartitionId;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.transaction.Participants;
import io.flotilla.model.transaction.ProducerIdAndEpoch;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.StoredEndedTransaction;
import io.flotilla.proto.internal.v1.StoredPartitions;
import io.flotilla.proto.internal.v1.StoredProducer;
import io.flotilla.proto.internal.v1.StoredTransaction;
import io.flotilla.proto.internal.v1.TransactionParticipants;
import io.flotilla.proto.internal.v1.TransactionalIdValue;
import io.flotilla.proto.v1.TransactionalProducer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePSet;

/** Converts transaction state to and from the messages of __transaction_state and of the RPCs between brokers. */
public final class TransactionSerde {
    private TransactionSerde() {}

    /** @param state null for a tombstone */
    static CoordinatorRecord encode(String id, @Nullable TransactionalIdState state) {
        byte[] key = id.getBytes(StandardCharsets.UTF_8);
        if (state == null) {
            return new CoordinatorRecord(key, null);
        }
        TransactionalIdValue.Builder value = TransactionalIdValue.newBuilder()
                .setProducer(message(state.producer()))
                .setPreviousProducer(message(state.previous()))
                .setTimeoutMs(state.timeoutMs())
                .setUpdateTimeMs(state.updatedMs())
                .setNextNumber(state.nextNumber())
                .setLockToken(state.lockToken())
                .setOwner(state.owner());
        if (state.ongoing() != null) {
            value.setOngoing(message(state.ongoing()));
        }
        if (state.ended() != null) {
            value.setEnded(message(state.ended()));
        }
        if (state.sequence() != null) {
            value.setSequence(state.sequence());
        }
        return new CoordinatorRecord(key, value.build().toByteArray());
    }

    /** @throws IllegalArgumentException if the bytes are not the value of a transactional id */
    public static TransactionalIdState decode(String id, byte[] bytes) {
        TransactionalIdValue value;
        try {
            value = TransactionalIdValue.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid record in __transaction_state: " + e.getMessage(), e);
        }
        return new TransactionalIdState(
                id,
                producer(value.getProducer()),
                producer(value.getPreviousProducer()),
                value.getTimeoutMs(),
                value.getUpdateTimeMs(),
                value.getNextNumber(),
                value.hasOngoing() ? transaction(value.getOngoing()) : null,
                value.hasEnded() ? ended(value.getEnded()) : null,
                value.hasSequence() ? value.getSequence() : null,
                value.getLockToken(),
                value.getOwner());
    }

    public static StoredProducer message(ProducerIdAndEpoch producer) {
        return StoredProducer.newBuilder()
                .setId(producer.id())
                .setEpoch(producer.epoch())
                .build();
    }

    public static ProducerIdAndEpoch producer(StoredProducer message) {
        return new ProducerIdAndEpoch(message.getId(), message.getEpoch());
    }

    public static TransactionalProducer message(String transactionalId, ProducerIdAndEpoch producer) {
        return TransactionalProducer.newBuilder()
                .setTransactionalId(transactionalId)
                .setProducerId(producer.id())
                .setProducerEpoch(producer.epoch())
                .build();
    }

    public static ProducerIdAndEpoch producer(TransactionalProducer message) {
        return new ProducerIdAndEpoch(message.getProducerId(), message.getProducerEpoch());
    }

    public static StoredEndedTransaction message(EndedTransaction ended) {
        return StoredEndedTransaction.newBuilder()
                .setTransaction(message(ended.transaction()))
                .setCommitted(ended.committed())
                .setMarkerEpoch(ended.markerEpoch())
                .build();
    }

    public static EndedTransaction ended(StoredEndedTransaction message) {
        return new EndedTransaction(
                transaction(message.getTransaction()), message.getCommitted(), message.getMarkerEpoch());
    }

    private static StoredTransaction message(Transaction transaction) {
        return StoredTransaction.newBuilder()
                .setNumber(transaction.number())
                .setProducer(message(transaction.producer()))
                .setStartTimeMs(transaction.startMs())
                .setParticipants(message(transaction.participants()))
                .setRevision(transaction.revision())
                .build();
    }

    private static Transaction transaction(StoredTransaction message) {
        return new Transaction(
                message.getNumber(),
                producer(message.getProducer()),
                message.getStartTimeMs(),
                participants(message.getParticipants()),
                message.getRevision());
    }

    public static TransactionParticipants message(Participants participants) {
        TransactionParticipants.Builder message =
                TransactionParticipants.newBuilder().addAllGroups(participants.groups());
        Map<TopicId, StoredPartitions.Builder> topics = new TreeMap<>();
        for (PartitionId partition : participants.partitions()) {
            topics.computeIfAbsent(
                            partition.topic(),
                            topic -> message.addPartitionsBuilder().setTopicId(Ids.bytes(topic)))
                    .addPartitions(partition.partition());
        }
        return message.build();
    }

    public static Participants participants(TransactionParticipants message) {
        List<PartitionId> partitions = new ArrayList<>();
        for (StoredPartitions stored : message.getPartitionsList()) {
            TopicId topic = Ids.topic(stored.getTopicId());
            stored.getPartitionsList().forEach(number -> partitions.add(new PartitionId(topic, number)));
        }
        return new Participants(TreePSet.from(partitions), TreePSet.from(message.getGroupsList()));
    }
}
