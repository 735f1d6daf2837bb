apiVersion: v2
name: gossamer
description: A Socket.IO server and cluster
type: application
version: 0.9.0
appVersion: "0.9.0"
kubeVersion: ">=1.27.0-0"
