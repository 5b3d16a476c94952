package io.flotilla.quorum.raft;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Optional;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Cancels the addition of a node that is still catching up. Ratis has no API for that, and refuses every other change
 * until the node has been silent for {@link RaftSettings#STAGING_SECONDS}. This makes the call that its timeout makes.
 */
final class StagedAddition {
    private StagedAddition() {}

    /** Returns false if the node is not being added, or its addition is already in the log. */
    static boolean cancel(RaftServer.Division division, RaftPeerId node) {
        synchronized (division) { // as the leader's event loop does
            try {
                Object role = method(division, "getRole").invoke(division);
                Object leader = ((Optional<?>) method(role, "getLeaderState").invoke(role)).orElse(null);
                if (leader == null) {
                    return false;
                }
                Field field = leader.getClass().getDeclaredField("stagingState");
                field.setAccessible(true);
                Object staging = field.get(leader);
                if (staging == null || !(Boolean) method(staging, "contains").invoke(staging, node)) {
                    return false;
                }
                Method fail = method(staging, "fail");
                fail.invoke(staging, fail.getParameterTypes()[0].getEnumConstants()[0]); // only for its message
                return true;
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("Unsupported Ratis version: cannot cancel the addition of a voter", e);
            }
        }
    }

    private static Method method(Object owner, String name) throws NoSuchMethodException {
        Method found = Arrays.stream(owner.getClass().getDeclaredMethods())
                .filter(method -> method.getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new NoSuchMethodException(name));
        found.setAccessible(true);
        return found;
    }
}
