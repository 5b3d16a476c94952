package io.flotilla.broker.coordinator;

import io.flotilla.broker.group.GroupCore;
import io.flotilla.broker.group.GroupQuota;
import io.flotilla.broker.group.GroupSettings;
import io.flotilla.broker.group.assignor.Assignor;
import io.flotilla.broker.partition.loop.Loop;
import io.flotilla.model.time.Clock;
import java.util.List;

/**
 * The dependencies shared by a broker's shards.
 *
 * @param loop owns every shard
 * @param limits bounds the records waiting to be appended
 * @param settings the group settings
 * @param assignors one or more; the first is the default
 */
record ShardContext(
        Loop loop,
        Clock clock,
        AppendQueue.Limits limits,
        GroupSettings settings,
        List<Assignor> assignors,
        GroupQuota quota) {
    GroupCore newCore() {
        return new GroupCore(settings, assignors, quota);
    }
}
