package main

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/proffer-go/proffer/offer/msg"
	"github.com/proffer-go/proffer/transport/stream"
)

// server adds a service to your gRPC server: service Links { rpc Link(stream BytesValue) returns (stream BytesValue); }
func server(s *grpc.Server) *stream.Transport {
	t := stream.New(nil)
	link := grpc.StreamDesc{StreamName: "Link", ClientStreams: true, ServerStreams: true, Handler: func(_ any, s grpc.ServerStream) error {
		return t.Serve(pieces(s.SendMsg, s.RecvMsg), "") // authenticate here, and pass the principal
	}}
	s.RegisterService(&grpc.ServiceDesc{ServiceName: "example.Links", Streams: []grpc.StreamDesc{link}}, nil)
	return t
}

// client connects anew for each link. A shared connection would add gRPC's backoff to that of the nodes.
func client(address string) *stream.Transport {
	return stream.New(func(ctx context.Context, _ msg.Node) (stream.Stream, error) {
		conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return stream.Stream{}, err
		}
		context.AfterFunc(ctx, func() { conn.Close() })
		s, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/example.Links/Link")
		if err != nil {
			return stream.Stream{}, err
		}
		return pieces(s.SendMsg, s.RecvMsg), nil
	})
}

func pieces(send, recv func(any) error) stream.Stream {
	return stream.Stream{
		Send: func(b []byte) error { return send(wrapperspb.Bytes(b)) },
		Recv: func() ([]byte, error) { var m wrapperspb.BytesValue; err := recv(&m); return m.Value, err },
	}
}
