package io.flotilla.client;

import io.flotilla.client.internal.rpc.AdminCalls;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.AlterMirrorRequest;
import io.flotilla.proto.v1.AlterMirrorResponse;
import io.flotilla.proto.v1.CheckMirrorRequest;
import io.flotilla.proto.v1.CheckMirrorResponse;
import io.flotilla.proto.v1.CreateMirrorRequest;
import io.flotilla.proto.v1.CreateMirrorResponse;
import io.flotilla.proto.v1.DeleteMirrorRequest;
import io.flotilla.proto.v1.DeleteMirrorResponse;
import io.flotilla.proto.v1.DescribeMirrorsRequest;
import io.flotilla.proto.v1.MirrorDescription;
import io.flotilla.proto.v1.MirrorServiceGrpc;
import io.flotilla.proto.v1.MirrorSettings;
import io.flotilla.proto.v1.PromoteMirrorRequest;
import io.flotilla.proto.v1.PromoteMirrorResponse;
import java.util.List;

/**
 * Administers mirrors, with the messages of mirror.proto. Calls block the calling thread and go to any broker. Owned
 * and closed by an {@link Admin}. Thread-safe.
 *
 * <p>Every method throws {@link FlotillaException} on failure, with RESOURCE_NOT_FOUND for an unknown mirror.
 */
public final class MirrorAdmin {
    private final AdminCalls calls;

    MirrorAdmin(AdminCalls calls) {
        this.calls = calls;
    }

    /** Lists what in the source would not work in this cluster, and changes nothing. */
    public CheckMirrorResponse checkMirror(MirrorSettings settings) {
        var request = CheckMirrorRequest.newBuilder().setSettings(settings);
        return calls.call(MirrorServiceGrpc.getCheckMirrorMethod(), request.build());
    }

    /** Creates a mirror, unless it exists with the same settings. */
    public CreateMirrorResponse createMirror(String name, MirrorSettings settings) {
        var request = CreateMirrorRequest.newBuilder().setName(name).setSettings(settings);
        return calls.call(MirrorServiceGrpc.getCreateMirrorMethod(), request.build());
    }

    /**
     * Returns the settings and lag of mirrors, ordered by name.
     *
     * @param name empty for all mirrors
     * @param topics those for which every partition is listed; the others list only partitions with an error
     */
    public List<MirrorDescription> describeMirrors(String name, List<String> topics) {
        var request = DescribeMirrorsRequest.newBuilder().setName(name).addAllTopics(topics);
        return calls.call(MirrorServiceGrpc.getDescribeMirrorsMethod(), request.build())
                .getMirrorsList();
    }

    /** Changes the settings that are set in {@code changes}. */
    public void alterMirror(String name, MirrorSettings changes) {
        var request = AlterMirrorRequest.newBuilder().setName(name).setSettings(changes);
        alterMirror(request.build());
    }

    /** Also returns the patterns of a new selection that match nothing. */
    public AlterMirrorResponse alterMirror(AlterMirrorRequest request) {
        return calls.call(MirrorServiceGrpc.getAlterMirrorMethod(), request);
    }

    /**
     * Makes mirrored topics writable, once they hold everything that the source has.
     *
     * @param topics a comma-separated list of patterns; empty for all topics
     * @param force promotes without contacting the source, and leaves behind what was not copied
     */
    public PromoteMirrorResponse promoteMirror(String name, String topics, boolean force) {
        var request = PromoteMirrorRequest.newBuilder()
                .setName(name)
                .setTopics(topics)
                .setForce(force);
        return promoteMirror(request.build());
    }

    /** Promotes with further options, such as the differences to accept. */
    public PromoteMirrorResponse promoteMirror(PromoteMirrorRequest request) {
        return calls.call(MirrorServiceGrpc.getPromoteMirrorMethod(), request);
    }

    /**
     * Deletes a mirror, and keeps its topics.
     *
     * @param force required while any topic is not promoted
     */
    public void deleteMirror(String name, boolean force) {
        var request = DeleteMirrorRequest.newBuilder().setName(name).setForce(force);
        deleteMirror(request.build());
    }

    /** Also returns where the copies end that were never verified against the source. */
    public DeleteMirrorResponse deleteMirror(DeleteMirrorRequest request) {
        return calls.call(MirrorServiceGrpc.getDeleteMirrorMethod(), request);
    }
}
