"""The inside of the SDK. sdk/README.md lists its folders, and says which may import which."""
