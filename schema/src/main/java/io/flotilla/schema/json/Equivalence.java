package io.flotilla.schema.json;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;

/** Decides whether parts of two normalized schemas are equal once references are followed. For one comparison. */
final class Equivalence {
    /** Each pair is kept, so this bounds the heap. */
    private static final int STEPS_PER_PAIR = 10;

    /** Compares by identity, because the hash code of a tree visits all of it. */
    private record Pair(JsonNode left, JsonNode right) {
        @Override
        @SuppressWarnings("ReferenceEquality") // See above.
        public boolean equals(Object other) {
            return other instanceof Pair pair && left == pair.left && right == pair.right;
        }

        @Override
        public int hashCode() {
            return 31 * System.identityHashCode(left) + System.identityHashCode(right);
        }
    }

    private final Map<Pair, Boolean> known = new HashMap<>();
    private final Budget budget;

    Equivalence(Budget budget) {
        this.budget = budget;
    }

    /** Searches breadth first, so that long chains and cycles of references need no stack. */
    boolean same(JsonNode left, JsonNode right) {
        Pair first = new Pair(left, right);
        Map<Pair, Pair> parents = new HashMap<>(Map.of(first, first));
        Queue<Pair> queue = new ArrayDeque<>(parents.keySet());
        for (Pair pair = queue.poll(); pair != null; pair = queue.poll()) {
            Boolean result = known.get(pair);
            if (result == null ? !expand(pair, parents, queue) : !result) {
                for (Pair different = pair; different != null; different = parents.remove(different)) {
                    known.put(different, false);
                }
                return false;
            }
        }
        parents.keySet().forEach(pair -> known.put(pair, true));
        return true;
    }

    /** Queues the containers in a pair, and returns false if it differs by itself. */
    private boolean expand(Pair pair, Map<Pair, Pair> parents, Queue<Pair> queue) {
        JsonNode left = follow(pair.left());
        JsonNode right = follow(pair.right());
        if (!left.isContainerNode() || left.getNodeType() != right.getNodeType() || left.size() != right.size()) {
            return sameScalar(left, right);
        }
        budget.spend(STEPS_PER_PAIR + left.size());
        var names = left.fieldNames();
        for (int i = 0; i < left.size(); i++) {
            String name = names.hasNext() ? names.next() : null;
            Pair child =
                    name == null ? new Pair(left.get(i), right.get(i)) : new Pair(left.get(name), right.path(name));
            if (!child.left().isContainerNode() && !child.right().isContainerNode()) {
                if (!sameScalar(child.left(), child.right())) {
                    return false;
                }
            } else if (parents.putIfAbsent(child, pair) == null) {
                queue.add(child);
            }
        }
        return true;
    }

    /** A map of properties may have one that is named {@code $ref}. */
    private static JsonNode follow(JsonNode node) {
        return node.path("$ref").isPojo() ? Target.follow(node) : node;
    }

    private boolean sameScalar(JsonNode left, JsonNode right) {
        budget.spendOn(left.isTextual() ? left.textValue() : "", 1);
        return left.isNumber() && right.isNumber()
                ? left.decimalValue().compareTo(right.decimalValue()) == 0
                : !left.isContainerNode() && left.equals(right);
    }
}
