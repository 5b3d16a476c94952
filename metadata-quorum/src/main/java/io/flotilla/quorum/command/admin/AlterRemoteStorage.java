package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.image.BrokerConfigsImage;
import io.flotilla.model.image.ExpiryHold;
import io.flotilla.model.image.RemoteGenerations;
import io.flotilla.model.wire.RemoteMessages;
import io.flotilla.proto.internal.v1.AdministrativeResult;
import io.flotilla.proto.internal.v1.RemoteStorageOperation;
import io.flotilla.quorum.command.decision.Draft;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Begins, adopts and forgets the cluster's generations in the object store. */
final class AlterRemoteStorage {
    private static final Pattern GENERATION = Pattern.compile("\\d{1,10}-[0-9a-f]{1,32}");

    private AlterRemoteStorage() {}

    static Administration.Result decide(Draft draft, RemoteStorageOperation operation) {
        RemoteGenerations old = draft.image().remote();
        RemoteGenerations next = switch (operation.getKindCase()) {
            case BEGIN -> begin(old, operation.getBegin());
            case ADOPT ->
                new RemoteGenerations(
                        old.current(),
                        List.of(),
                        Stream.concat(old.adopted().stream(), old.inherited().stream())
                                .toList());
            case FORGET ->
                new RemoteGenerations(
                        old.current(),
                        old.inherited(),
                        old.adopted().stream()
                                .filter(name -> !name.equals(operation.getForget()))
                                .toList());
            case RESUME_EXPIRY -> old;
            case KIND_NOT_SET -> throw new IllegalArgumentException("unknown operation on remote storage");
        };
        draft.setGenerations(next);
        if ((operation.hasAdopt() || operation.hasResumeExpiry()) && ExpiryHold.isIn(draft.image())) {
            draft.add(new MetadataRecord.BrokerConfigSet(BrokerConfigsImage.MARKS, ExpiryHold.MARK, Optional.empty()));
        }
        if (operation.hasAdopt() && draft.image().brokerConfigs().isReadOnlyCopy()) {
            draft.add(new MetadataRecord.BrokerConfigSet(
                    BrokerConfigsImage.MARKS, BrokerConfigsImage.READ_ONLY_MARK, Optional.empty()));
        }
        return new Administration.Result(
                AdministrativeResult.newBuilder().setRemoteStorage(RemoteMessages.toMessage(next)), 1);
    }

    private static RemoteGenerations begin(RemoteGenerations old, String name) {
        if (!GENERATION.matcher(name).matches()) {
            throw new IllegalArgumentException("the name of a generation must match " + GENERATION);
        }
        return old.current().isEmpty() && !old.isRetired(name)
                ? new RemoteGenerations(name, old.inherited(), old.adopted())
                : old;
    }
}
