package io.flotilla.gateway.schema;

import io.flotilla.broker.coordinator.schema.core.Subjects;
import io.flotilla.broker.request.api.admin.FilterSchemaCheck;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.ErrorText;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.filter.DeclaredType;
import io.flotilla.model.filter.RecordFilter;
import io.flotilla.model.filter.SchemaFit;
import io.flotilla.model.image.GroupConfigKey;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.Queues;
import io.flotilla.model.image.SubjectNameStrategy;
import io.flotilla.model.image.TopicConfigKey;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.StatusErrors;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.schema.api.ParsedSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Keeps the filters of share groups and the schemas of their topics in agreement, whichever of them changes.
 * Thread-safe; never blocks.
 *
 * <p>A first version may lack a filter's field, because producers register their schemas themselves, and must not be
 * stopped by a filter that awaits a later version. A renamed Protobuf field is not followed by its number, because a
 * record's fields would then depend on its subject's history, which can be deleted.
 */
final class FilterChecker implements FilterSchemaCheck {
    private static final String VALUE_SUFFIX = "-value";

    /** The response to a registration names this many groups at most. */
    private static final int CONFLICTS_MAX = 5;

    private final RegistryCalls calls;
    private final SchemaResolver resolver;
    private final Function<String, CompletableFuture<Set<String>>> shareTopics;

    /** @param shareTopics finds the topics that a share group has read */
    FilterChecker(SchemaResolver resolver, Function<String, CompletableFuture<Set<String>>> shareTopics) {
        this.calls = resolver.calls;
        this.resolver = resolver;
        this.shareTopics = shareTopics;
    }

    @Override
    public CompletableFuture<Optional<FlotillaError>> check(
            String group, String source, RecordFilter filter, CallContext caller) {
        return calls.retry(
                        caller,
                        call -> topicsOf(group, source).thenCompose(topics -> {
                            if (isRestoring(group) || topics.stream().anyMatch(this::isRestoring)) {
                                return CompletableFuture.completedFuture(Optional.<FlotillaError>empty());
                            }
                            return compare(filter.keyFit(), Subjects.KEY_SUFFIX, topics, call)
                                    .thenCompose(error -> error.isPresent()
                                            ? CompletableFuture.completedFuture(error)
                                            : compare(filter.valueFit(), VALUE_SUFFIX, topics, call));
                        }))
                .exceptionally(failure -> {
                    FlotillaError error = StatusErrors.ofFailure(failure);
                    return error.code() == ErrorCode.INVALID_SCHEMA // that version may have the field
                            ? Optional.empty()
                            : Optional.of(FlotillaError.notApplied(
                                    ErrorCode.COORDINATOR_NOT_AVAILABLE,
                                    "cannot compare share.filter with the schemas of the group's topics: "
                                            + error.message() + "; retry later"));
                });
    }

    /** A restore gives its groups their stored filters. */
    private boolean isRestoring(String topic) {
        return image().topics().named(topic).filter(TopicImage::isRestoring).isPresent();
    }

    /** A bound queue's own topic has only jobs of its source. */
    private CompletableFuture<Set<String>> topicsOf(String group, String source) {
        if (!source.isEmpty()) {
            return CompletableFuture.completedFuture(Set.of(source));
        }
        return topicsReadBy(group).thenApply(read -> {
            Set<String> topics = new TreeSet<>(read);
            image().topics().byName().values().stream()
                    .filter(topic -> Queues.retainingGroups(topic.configs()).contains(group))
                    .forEach(topic -> topics.add(topic.name()));
            return topics;
        });
    }

    private CompletableFuture<Set<String>> topicsReadBy(String group) {
        return shareTopics
                .apply(group)
                .exceptionallyCompose(failure -> StatusErrors.ofFailure(failure).code() == ErrorCode.GROUP_ID_NOT_FOUND
                        ? CompletableFuture.completedFuture(Set.of())
                        : CompletableFuture.failedFuture(failure));
    }

    /** The records of a topic without a schema can have any field, and so can those of one that has several types. */
    private CompletableFuture<Optional<FlotillaError>> compare(
            SchemaFit fit, String suffix, Set<String> topics, CallContext caller) {
        List<String> withoutSchema = new ArrayList<>();
        return RegistryCalls.inOrder(fit.isEmpty() ? List.of() : List.copyOf(topics), (String topic) -> {
                    if (!withoutSchema.isEmpty()) {
                        return CompletableFuture.completedFuture(topic);
                    }
                    return read(topic + suffix).thenCompose(subject -> {
                        if (Subjects.live(subject).isEmpty()) {
                            return CompletableFuture.completedFuture(withoutSchema.add(topic));
                        }
                        return addVersions(fit, topic, subject, caller)
                                .thenCompose(done -> fit.isSettled(topic)
                                        ? CompletableFuture.completedFuture(false)
                                        : hasRecordSubjects(topic, suffix, ""))
                                .thenApply(several -> several && withoutSchema.add(topic));
                    });
                })
                .thenApply(done -> withoutSchema.isEmpty() && !fit.mistakes().isEmpty()
                        ? Optional.of(refusal(fit.mistakes(), suffix, caller))
                        : Optional.empty());
    }

    private CompletableFuture<Boolean> hasRecordSubjects(String topic, String suffix, String startAfter) {
        if (choosesRecordNames(topic, suffix)) {
            return CompletableFuture.completedFuture(true);
        }
        var list = ListSubjectsRequest.newBuilder().setPrefix(topic + "-").setStartAfter(startAfter);
        return calls.send(SchemaStoreRequest.newBuilder().setList(list)).thenCompose(response -> {
            ListSubjectsResponse page = response.getList();
            boolean found = page.getSubjectsList().stream()
                    .filter(subject -> subject.getVersionsCount() > 0)
                    .flatMap(subject -> SubjectNameStrategy.topicOfRecord(subject.getName(), image()).stream())
                    .anyMatch(topic::equals);
            return found || page.getNextStartAfter().isEmpty()
                    ? CompletableFuture.completedFuture(found)
                    : hasRecordSubjects(topic, suffix, page.getNextStartAfter());
        });
    }

    private boolean choosesRecordNames(String topic, String suffix) {
        TopicConfigKey key = suffix.equals(VALUE_SUFFIX)
                ? TopicConfigKey.VALUE_SUBJECT_NAME_STRATEGY
                : TopicConfigKey.KEY_SUBJECT_NAME_STRATEGY;
        return image().topics()
                .named(topic)
                .filter(found -> key.choosesRecordNames(key.valueIn(found.configs())))
                .isPresent();
    }

    private CompletableFuture<Subject> read(String subject) {
        return calls.send(SchemaStoreRequest.newBuilder()
                        .setRead(ReadSubject.newBuilder().setSubject(subject)))
                .thenApply(response -> response.getRead().getDescription().getSubject());
    }

    /** Newest first, until the filter fits. Records can still have a soft-deleted version. */
    private CompletableFuture<?> addVersions(SchemaFit fit, String topic, Subject subject, CallContext caller) {
        return RegistryCalls.inOrder(subject.getVersionsList().reversed(), (SchemaVersion version) -> {
            if (fit.isSettled(topic)) {
                return CompletableFuture.completedFuture(version);
            }
            calls.checkDeadline(caller);
            return resolver.load(version.getId(), caller)
                    .thenAcceptAsync(
                            schema -> fit.addVersion(topic, schema.parsed().rootTypes()), calls.workers);
        });
    }

    private FlotillaError refusal(List<SchemaFit.Mistake> mistakes, String suffix, CallContext caller) {
        String problem = mistakes.stream()
                .filter(mistake -> mayDescribe(caller, Resource.subject(mistake.topic() + suffix)))
                .findFirst()
                .map(mistake -> "topic '" + mistake.topic() + "': " + mistake.text())
                .orElse("the group's topics; the details need DESCRIBE on them");
        return FlotillaError.notApplied(
                ErrorCode.INVALID_CONFIG, ErrorText.abbreviate("share.filter does not fit the schema of " + problem));
    }

    /**
     * One attempt to find the groups whose filter fits the subject's latest version, and not this one. For a first
     * version, it finds those whose filter cannot be meant for it, and fits none of their other topics. A subject
     * TOPIC-RECORD counts as one of values, and its first version is only one type of several.
     */
    CompletableFuture<List<String>> conflicts(Subject subject, ParsedSchema next, CallContext caller) {
        boolean isKey = subject.getName().endsWith(Subjects.KEY_SUFFIX);
        boolean isRecord = !Subjects.live(subject).isEmpty()
                && SubjectNameStrategy.topicOfRecord(subject.getName(), image()).isPresent();
        if (!isKey && !isRecord && !subject.getName().endsWith(VALUE_SUFFIX)) {
            return CompletableFuture.completedFuture(List.of());
        }
        String suffix = isKey ? Subjects.KEY_SUFFIX : VALUE_SUFFIX;
        String topic = subject.getName().substring(0, subject.getName().lastIndexOf('-'));
        SortedMap<String, String> filters = filtersThatMayRead(topic);
        if (filters.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        Function<String, SchemaFit> fitOf = group -> {
            RecordFilter filter = RecordFilter.parse(filters.getOrDefault(group, ""));
            return isKey ? filter.keyFit() : filter.valueFit();
        };
        List<SchemaVersion> live = Subjects.live(subject);
        if (live.isEmpty()) {
            return CompletableFuture.supplyAsync(next::rootTypes, calls.workers)
                    .thenComposeAsync(
                            first -> describe(
                                    problems(
                                            filters.keySet(),
                                            group -> fitOf.apply(group).lastingMistake(first),
                                            caller),
                                    group -> fitsNoTopic(group, fitOf.apply(group), topic, suffix, first, caller),
                                    topic,
                                    caller),
                            calls.workers);
        }
        return resolver.load(live.getLast().getId(), caller)
                .thenApplyAsync(
                        latest -> {
                            List<DeclaredType> before = latest.parsed().rootTypes();
                            List<DeclaredType> after = next.rootTypes();
                            return problems(
                                    filters.keySet(),
                                    group -> fitOf.apply(group).breakage(before, after),
                                    caller);
                        },
                        calls.workers)
                .thenCompose(broken -> describe(broken, group -> reads(group, topic), topic, caller));
    }

    private CompletableFuture<List<String>> describe(
            SortedMap<String, String> problems,
            Function<String, CompletableFuture<Boolean>> isAffected,
            String topic,
            CallContext caller) {
        List<String> conflicts = new ArrayList<>();
        return RegistryCalls.inOrder(
                        List.copyOf(problems.keySet()),
                        (String group) -> conflicts.size() >= CONFLICTS_MAX
                                ? CompletableFuture.completedFuture(group)
                                : isAffected.apply(group).thenAccept(affected -> {
                                    if (affected) {
                                        conflicts.add("the new schema breaks the filter of "
                                                + name(group, topic, caller) + ": " + problems.get(group));
                                    }
                                }))
                .thenApply(done -> conflicts);
    }

    /** Whether the group reads the topic, and could not be given its filter once the topic has this first version. */
    private CompletableFuture<Boolean> fitsNoTopic(
            String group, SchemaFit fit, String topic, String suffix, List<DeclaredType> first, CallContext caller) {
        return reads(group, topic)
                .thenCompose(reads -> !reads
                        ? CompletableFuture.completedFuture(false)
                        : topicsOf(group, Queues.source(image(), group))
                                .thenComposeAsync(
                                        topics -> {
                                            Set<String> others = new TreeSet<>(topics);
                                            others.remove(topic);
                                            fit.addVersion(topic, first);
                                            return compare(fit, suffix, others, caller);
                                        },
                                        calls.workers)
                                .thenApply(Optional::isPresent)
                                .exceptionallyCompose(failure -> StatusErrors.ofFailure(failure)
                                                        .code()
                                                == ErrorCode.INVALID_SCHEMA
                                        ? CompletableFuture.completedFuture(false) // that version may have the field
                                        : CompletableFuture.failedFuture(failure)));
    }

    /** By group. */
    private SortedMap<String, String> filtersThatMayRead(String topic) {
        SortedMap<String, String> filters = new TreeMap<>();
        image().groupConfigs().forEach((group, configs) -> {
            String filter = GroupConfigKey.SHARE_FILTER.valueIn(configs);
            String source = GroupConfigKey.SHARE_SOURCE_TOPIC.valueIn(configs);
            if (filter.contains("$") && (source.isEmpty() || source.equals(topic))) {
                filters.put(group, filter);
            }
        });
        return filters;
    }

    /** By group. */
    private SortedMap<String, String> problems(
            Set<String> groups, Function<String, Optional<String>> problemOf, CallContext caller) {
        SortedMap<String, String> problems = new TreeMap<>();
        for (String group : groups) {
            calls.checkDeadline(caller);
            problemOf.apply(group).ifPresent(problem -> problems.put(group, problem));
        }
        return problems;
    }

    /** Asks the group's coordinator only if the metadata does not tell. */
    private CompletableFuture<Boolean> reads(String group, String topic) {
        MetadataImage image = image();
        Optional<TopicImage> found = image.topics().named(topic);
        if (Queues.source(image, group).equals(topic)) {
            return CompletableFuture.completedFuture(true);
        }
        return found.isEmpty() || Queues.retainingGroups(found.get().configs()).contains(group)
                ? CompletableFuture.completedFuture(found.isPresent())
                : topicsReadBy(group).thenApply(topics -> topics.contains(topic));
    }

    private String name(String group, String topic, CallContext caller) {
        return mayDescribe(caller, Resource.group(group))
                        || calls.authorizer.allows(caller, AclOperation.DESCRIBE_CONFIGS, Resource.topic(topic))
                ? "share group '" + group + "'"
                : "a share group, whose name needs DESCRIBE on it or DESCRIBE_CONFIGS on the topic";
    }

    private boolean mayDescribe(CallContext caller, Resource resource) {
        return calls.authorizer.allows(caller, AclOperation.DESCRIBE, resource);
    }

    private MetadataImage image() {
        return calls.context.image().get();
    }
}
