package io.flotilla.broker.coordinator.group.core;

import io.flotilla.broker.coordinator.group.core.assignor.Assignor;
import java.util.List;

/**
 * The state that group decisions are based on.
 *
 * @param groups the persistent state, changed only by applying records
 * @param sessions the soft state
 * @param topics the topic metadata
 * @param patterns resolves subscription patterns against these topics
 * @param assignors the first is the default
 */
record GroupContext(
        GroupSettings settings,
        Groups groups,
        Sessions sessions,
        GroupTopics topics,
        TopicPatterns patterns,
        List<Assignor> assignors) {
    GroupContext with(GroupSettings now) {
        return new GroupContext(now, groups, sessions, topics, patterns, assignors);
    }

    GroupContext with(GroupTopics now) {
        return new GroupContext(
                settings, groups, sessions, now, now.sameAs(topics) ? patterns : new TopicPatterns(now), assignors);
    }
}
