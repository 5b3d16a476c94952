package io.flotilla.server.http.api;

import com.google.common.collect.Lists;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.proto.v1.DescribeGroupsRequest;
import io.flotilla.proto.v1.GroupDescription;
import io.flotilla.proto.v1.ListShareGroupsResponse;
import io.flotilla.proto.v1.ListedGroup;
import io.flotilla.proto.v1.ListedShareGroup;
import io.flotilla.proto.v1.MemberDescription;
import io.flotilla.proto.v1.PartitionLag;
import io.flotilla.server.http.HttpException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Lists the consumer groups and share groups that read a topic. No index leads from a topic to its groups, so it
 * describes every group that the caller may describe, a few at a time. Each step runs after the previous one has ended.
 */
final class TopicConsumersRoute {
    /** Of each type. */
    private static final int GROUPS_MAX = 1_000;

    private static final int CONCURRENT_GROUPS = 25;

    /** No further groups are described after this time, so that a hung coordinator cannot hold up the response. */
    private static final long DESCRIBE_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ApiCall call;
    private final long startNanos;
    private final List<Reader> readers = new ArrayList<>();
    private boolean complete = true;

    /** @param lag for a share group, its depth; empty if a leader did not respond */
    private record Reader(String group, String type, long members, OptionalLong lag) {}

    private TopicConsumersRoute(ApiCall call) {
        this.call = call;
        this.startNanos = call.clock().nanos();
    }

    static void list(ApiCall call) {
        TopicConsumersRoute route = new TopicConsumersRoute(call);
        call.then(
                call.backend().topics().resolve(call.resource(), 0, AclOperation.DESCRIBE, call.lookup()),
                topic -> route.findConsumerGroups());
    }

    private void findConsumerGroups() {
        call.then(GroupRoutes.listGroups(call), list -> {
            complete &= list.getErrorsCount() == 0;
            var groups = list.getGroupsList().stream().map(ListedGroup::getGroup);
            describe(chunks(groups), this::consumerGroup, this::findShareGroups);
        });
    }

    private void findShareGroups() {
        CompletionStage<ListShareGroupsResponse> listing;
        try {
            listing = call.backend().shares().list(call.lookup());
        } catch (FlotillaException belowFeatureLevel) {
            listing = CompletableFuture.completedFuture(ListShareGroupsResponse.getDefaultInstance());
        }
        call.then(listing, list -> {
            complete &= list.getErrorsCount() == 0;
            var groups = list.getGroupsList().stream().map(ListedShareGroup::getGroup);
            describe(chunks(groups), this::shareGroup, this::respond);
        });
    }

    private Iterator<List<String>> chunks(Stream<String> groups) {
        List<String> allowed = groups.filter(group -> call.allows(AclOperation.DESCRIBE, Resource.group(group)))
                .sorted()
                .toList();
        complete &= allowed.size() <= GROUPS_MAX;
        return Lists.partition(allowed.subList(0, Math.min(allowed.size(), GROUPS_MAX)), CONCURRENT_GROUPS)
                .iterator();
    }

    private void describe(
            Iterator<List<String>> chunks,
            Function<String, CompletableFuture<Optional<Reader>>> describe,
            Runnable next) {
        if (!chunks.hasNext() || call.clock().nanos() - startNanos >= DESCRIBE_NANOS) {
            complete &= !chunks.hasNext();
            next.run();
            return;
        }
        List<CompletableFuture<Optional<Reader>>> results =
                chunks.next().stream().map(describe).toList();
        var all = CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new));
        call.then(all.handle((done, failure) -> failure == null), succeeded -> {
            complete &= succeeded;
            results.stream()
                    .filter(result -> !result.isCompletedExceptionally())
                    .forEach(result -> result.join().ifPresent(readers::add));
            describe(chunks, describe, next);
        });
    }

    private CompletableFuture<Optional<Reader>> consumerGroup(String name) {
        var request = DescribeGroupsRequest.newBuilder()
                .addGroups(name)
                .setWithLag(true)
                .build();
        return call.backend()
                .groups()
                .describeGroups(request, call.lookup())
                .thenApply(response -> {
                    GroupDescription group = response.getGroups(0);
                    HttpException.throwIfSet(group.getError());
                    long members = group.getMembersList().stream()
                            .filter(this::readsTopic)
                            .count();
                    return reader(name, "CONSUMER", members, lags(group));
                })
                .toCompletableFuture();
    }

    private List<Long> lags(GroupDescription group) {
        Stream<Long> committed = group.getOffsetsList().stream()
                .filter(offset -> offset.getTopic().getName().equals(call.resource()))
                .map(offset -> offset.hasLag() ? readable(offset.getLag()) : -1);
        Stream<Long> uncommitted = group.getUncommittedList().stream()
                .filter(partition -> partition.getTopic().getName().equals(call.resource()))
                .map(partition -> partition.hasLag() ? readable(partition.getLag()) : -1);
        return Stream.concat(committed, uncommitted).toList();
    }

    private boolean readsTopic(MemberDescription member) {
        return member.getSubscription().getTopicsList().contains(call.resource())
                || member.getAssignedList().stream()
                        .anyMatch(assigned -> assigned.getTopic().getName().equals(call.resource()));
    }

    private CompletableFuture<Optional<Reader>> shareGroup(String name) {
        return GroupRoutes.shareGroup(call, name).thenApply(group -> {
            long members = group.getMembersList().stream()
                    .filter(member -> member.getTopicsList().contains(call.resource()))
                    .count();
            return reader(
                    name,
                    "SHARE",
                    members,
                    group.getPartitionsList().stream()
                            .filter(partition -> partition.getTopic().equals(call.resource()))
                            .map(partition -> partition.hasDepth() ? partition.getDepth() : -1)
                            .toList());
        });
    }

    private static long readable(PartitionLag lag) {
        return lag.getRecords() - lag.getDeletedRecords();
    }

    /** @param lags of each partition; -1 if unknown */
    private static Optional<Reader> reader(String group, String type, long members, List<Long> lags) {
        OptionalLong lag = lags.contains(-1L)
                ? OptionalLong.empty()
                : OptionalLong.of(lags.stream().mapToLong(Long::longValue).sum());
        return members == 0 && lags.isEmpty() ? Optional.empty() : Optional.of(new Reader(group, type, members, lag));
    }

    private void respond() {
        call.respond(json -> {
            json.writeArrayFieldStart("groups");
            for (Reader reader : readers) {
                json.writeStartObject();
                json.writeStringField("group", reader.group());
                json.writeStringField("type", reader.type());
                json.writeNumberField("members", reader.members());
                if (reader.lag().isPresent()) {
                    json.writeNumberField("lag", reader.lag().getAsLong());
                }
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeBooleanField("complete", complete);
        });
    }
}
