package io.flotilla.quorum.command.admin;

import io.flotilla.model.delta.MetadataRecord.PromotedTopicDeleted;
import io.flotilla.model.delta.MetadataRecord.TopicRemoved;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicMirror;
import io.flotilla.model.wire.Errors;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CommandResult;
import io.flotilla.proto.internal.v1.ControllerServiceDeleteTopicsResponse;
import io.flotilla.proto.internal.v1.DeleteTopicsCommand;
import io.flotilla.proto.internal.v1.TopicToRemove;
import io.flotilla.proto.v1.DeleteTopicResult;
import io.flotilla.proto.v1.DeleteTopicsResponse;
import io.flotilla.quorum.command.decision.Decision;
import io.flotilla.quorum.command.decision.Draft;
import java.util.Optional;

/** Deletes topics, each independently, by name, by id, or by both if both match. */
public final class DeleteTopics {
    private DeleteTopics() {}

    public static Decision decide(MetadataImage image, DeleteTopicsCommand command) {
        ResponseCache cache = new ResponseCache(command.getRequestId());
        Optional<byte[]> cached = cache.response(image);
        if (cached.isPresent()) {
            return Decision.response(result(ResponseCache.read(DeleteTopicsResponse.parser(), cached.get())));
        }
        RequestBounds.check(command.getTopicsCount());
        Draft draft = new Draft(image);
        DeleteTopicsResponse.Builder response = DeleteTopicsResponse.newBuilder();
        for (TopicToRemove topic : command.getTopicsList()) {
            response.addResults(decideOne(draft, topic));
        }
        response.setRevision(draft.revision());
        cache.put(draft, response.build());
        return draft.accept(result(response.build()));
    }

    private static DeleteTopicResult decideOne(Draft draft, TopicToRemove requested) {
        DeleteTopicResult.Builder result = DeleteTopicResult.newBuilder().setName(requested.getName());
        if (!requested.getId().isEmpty()) {
            TopicId id = Ids.topic(requested.getId());
            Optional<TopicImage> topic = draft.image()
                    .topics()
                    .withId(id)
                    .filter(known ->
                            requested.getName().isEmpty() || known.name().equals(requested.getName()));
            return topic.isPresent()
                    ? removed(draft, topic.get())
                    : refused(
                            result.setId(requested.getId()),
                            ErrorCode.UNKNOWN_TOPIC_ID,
                            "there is no topic with id " + id
                                    + (requested.getName().isEmpty() ? "" : " and name " + requested.getName()));
        }
        Optional<TopicImage> topic = draft.image().topics().named(requested.getName());
        return topic.isPresent()
                ? removed(draft, topic.get())
                : refused(
                        result,
                        ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
                        "there is no topic named '" + requested.getName() + "'");
    }

    private static DeleteTopicResult removed(Draft draft, TopicImage topic) {
        if (draft.image().isInternalTopic(topic.name())) {
            return refused(
                    DeleteTopicResult.newBuilder().setName(topic.name()).setId(Ids.bytes(topic.id())),
                    ErrorCode.POLICY_VIOLATION,
                    "topic '" + topic.name() + "' is internal and cannot be deleted");
        }
        draft.add(new TopicRemoved(topic.id()));
        if (draft.image().featureLevel() >= FeatureRange.MIRROR_HISTORY) {
            topic.mirror()
                    .filter(TopicMirror::promoted)
                    .ifPresent(state -> draft.add(new PromotedTopicDeleted(state.mirror(), topic.name())));
        }
        return DeleteTopicResult.newBuilder()
                .setName(topic.name())
                .setId(Ids.bytes(topic.id()))
                .build();
    }

    private static DeleteTopicResult refused(DeleteTopicResult.Builder result, ErrorCode code, String message) {
        return result.setError(Errors.toStoredMessage(FlotillaError.notApplied(code, message)))
                .build();
    }

    private static CommandResult result(DeleteTopicsResponse response) {
        return CommandResult.newBuilder()
                .setDeleteTopics(
                        ControllerServiceDeleteTopicsResponse.newBuilder().setResponse(response))
                .build();
    }
}
