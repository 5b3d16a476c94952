package io.flotilla.mirror.admin;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import io.flotilla.mirror.compare.Difference;
import io.flotilla.mirror.compare.TopicComparison;
import io.flotilla.mirror.source.SourceErrors;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.wire.Ids;
import io.flotilla.proto.internal.v1.CopiedOffset;
import io.flotilla.proto.internal.v1.CopyOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Sends copied offsets to this cluster's coordinators. */
final class OffsetWriter {
    private static final int OFFSETS_PER_CALL = 200;
    private static final int CALLS_MAX = 100;

    private OffsetWriter() {}

    /** Reports each group that rejects its offsets. */
    static CompletableFuture<Void> store(Pass pass, Map<String, List<CopiedOffset>> byGroup, boolean share) {
        List<CopyOffsets> requests = new ArrayList<>();
        byGroup.forEach((group, offsets) -> Lists.partition(offsets, OFFSETS_PER_CALL)
                .forEach(some -> requests.add(CopyOffsets.newBuilder()
                        .setGroup(group)
                        .setShare(share)
                        .addAllOffsets(some)
                        .build())));
        return requireSameTopics(
                        pass,
                        byGroup.values().stream().flatMap(List::stream).map(offset -> Ids.topic(offset.getTopicId())))
                .thenCompose(same -> AsyncTask.forEach(Lists.partition(requests, CALLS_MAX), some -> {
                    Map<CopyOffsets, CompletableFuture<?>> calls = Maps.toMap(some, pass.local()::store);
                    return AsyncTask.forEach(calls.entrySet(), call -> {
                        String group = call.getKey().getGroup();
                        return pass.attempt(
                                (share ? Difference.JOBS : Difference.OFFSETS).of(group),
                                "group " + group,
                                pass.task().call(call.getValue()));
                    });
                }));
    }

    /** The offsets were read by topic name, so those of a topic that was re-created meanwhile are not ours. */
    static CompletableFuture<Void> requireSameTopics(Pass pass, Stream<TopicId> ids) {
        List<TopicImage> topics = ids.distinct()
                .flatMap(id -> pass.local().image().topics().withId(id).stream())
                .toList();
        return pass.source().topics(Lists.transform(topics, TopicImage::name)).thenAccept(originals -> {
            for (TopicImage topic : topics) {
                if (!TopicComparison.isCopyOf(topic, originals.get(topic.name()))) {
                    throw SourceErrors.exception(
                            "the source deleted topic " + topic.name() + " while its offsets were read");
                }
            }
        });
    }
}
