package io.flotilla.testkit.internal;

import com.google.common.base.Throwables;
import java.util.Map;
import java.util.Objects;

/** An {@link InProcessNode} that does not see the application's libraries. Not thread-safe. */
public final class IsolatedNode implements TestNode {
    private final ClassLoader loader = NodeLibraries.get().loader();
    private final TestNode node;

    /** Opens nothing, and throws IllegalArgumentException if a key or value is invalid. */
    public IsolatedNode(Map<String, String> properties) {
        try {
            node = (TestNode) loader.loadClass(InProcessNode.class.getName())
                    .getMethod("of", Map.class)
                    .invoke(null, properties);
        } catch (ReflectiveOperationException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNullElse(e.getCause(), e));
            throw new IllegalStateException("cannot load the node", e);
        }
    }

    @Override
    public void start() {
        withContextLoader(node::start);
    }

    @Override
    public boolean isRunning() {
        return node.isRunning();
    }

    @Override
    public void shutDown() {
        withContextLoader(node::shutDown);
    }

    @Override
    public String tail() {
        return node.tail();
    }

    @Override
    public void close() {
        withContextLoader(node::close);
    }

    /** Libraries find their plugins through the context class loader, which the node's threads inherit. */
    private void withContextLoader(Runnable action) {
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            action.run();
        } finally {
            thread.setContextClassLoader(previous);
        }
    }
}
