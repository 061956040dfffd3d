package private

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"unsafe"

	"github.com/allegro-p2p/allegro/internal/shell"
	"golang.org/x/sys/windows"
)

// Exposure describes how other users can access a path, as a phrase to print after the path. It returns "" if they
// cannot. The system and administrators do not count: like root, they can take over any file.
func Exposure(path string, _ fs.FileMode) (string, error) {
	var who string
	sd, err := windows.GetNamedSecurityInfo(path, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION)
	if err == nil {
		who, err = firstOtherUser(sd)
	}
	if err != nil {
		return "", &fs.PathError{Op: "reading the access control list of", Path: path, Err: err}
	}
	if who == "" {
		return "", nil
	}
	return "is open to " + who, nil
}

// harmless are the rights that neither reveal nor change a file's content.
const harmless = windows.SYNCHRONIZE | windows.READ_CONTROL | windows.FILE_READ_ATTRIBUTES | windows.FILE_READ_EA

// firstOtherUser returns the first other user or group to which a descriptor grants access, or "" if there is none.
func firstOtherUser(sd *windows.SECURITY_DESCRIPTOR) (string, error) {
	const all = "everyone" // no access control list, as on a FAT disk
	if sd == nil {
		return all, nil
	}
	list, _, err := sd.DACL()
	if errors.Is(err, windows.ERROR_OBJECT_NOT_FOUND) || err == nil && list == nil {
		return all, nil
	}
	if err != nil {
		return "", err
	}
	self, err := User()
	if err != nil {
		return "", err
	}
	for i := range uint32(list.AceCount) {
		var entry *windows.ACCESS_ALLOWED_ACE
		if err := windows.GetAce(list, i, &entry); err != nil {
			return "", err
		}
		if entry.Header.AceType == windows.ACCESS_DENIED_ACE_TYPE || entry.Mask&^harmless == 0 {
			continue
		}
		if entry.Header.AceType != windows.ACCESS_ALLOWED_ACE_TYPE {
			return "users who match a conditional entry of its access control list", nil
		}
		sid := (*windows.SID)(unsafe.Pointer(&entry.SidStart))
		if sid.Equals(self) || slices.Contains(trusted, sid.String()) {
			continue
		}
		if name, _, _, err := sid.LookupAccount(""); err == nil {
			return name, nil
		}
		return sid.String(), nil
	}
	return "", nil
}

// trusted are SYSTEM, Administrators, CREATOR OWNER and OWNER RIGHTS.
var trusted = []string{"S-1-5-18", "S-1-5-32-544", "S-1-3-0", "S-1-3-4"}

// Remedy returns the PowerShell command that makes a file or directory private.
func Remedy(path string, folder bool) string {
	rights := "F"
	if folder {
		rights = "(OI)(CI)F"
	}
	return fmt.Sprintf(`icacls %[1]s /reset; icacls %[1]s /inheritance:r /grant:r "$(whoami):%[2]s"`, shell.Word(path), rights)
}

// User returns the user that runs this process.
func User() (*windows.SID, error) {
	token, err := windows.GetCurrentProcessToken().GetTokenUser()
	if err != nil {
		return nil, fmt.Errorf("finding the user of this process: %w", err)
	}
	return token.User.Sid, nil
}

// attributes grants access only to this user and the system, without inheriting from the parent. A directory passes the
// entries on to its children.
func attributes(folder bool) (*windows.SecurityAttributes, error) {
	self, err := User()
	if err != nil {
		return nil, err
	}
	inherit := ""
	if folder {
		inherit = "OICI"
	}
	sd, err := windows.SecurityDescriptorFromString(fmt.Sprintf("O:%[1]sD:P(A;%[2]s;FA;;;%[1]s)(A;%[2]s;FA;;;SY)", self, inherit))
	if err != nil {
		return nil, err
	}
	return &windows.SecurityAttributes{Length: uint32(unsafe.Sizeof(windows.SecurityAttributes{})), SecurityDescriptor: sd}, nil
}

// CreateTemp creates a private file whose name begins with prefix. The access control list is set at creation, because
// a later change would not affect handles that are already open.
func CreateTemp(dir, prefix string) (*os.File, error) {
	path := filepath.Join(dir, prefix+rand.Text())
	sa, err := attributes(false)
	if err != nil {
		return nil, err
	}
	var file windows.Handle
	name, err := windows.UTF16PtrFromString(path)
	if err == nil {
		file, err = windows.CreateFile(name, windows.GENERIC_READ|windows.GENERIC_WRITE, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE,
			sa, windows.CREATE_NEW, windows.FILE_ATTRIBUTE_NORMAL, 0)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(file), path), nil
}

// MkdirAll creates a private directory and any missing parents.
func MkdirAll(dir string) error {
	if isFolder(dir) {
		return nil
	}
	if above := filepath.Dir(dir); above != dir {
		if err := MkdirAll(above); err != nil {
			return err
		}
	}
	if err := Mkdir(dir); err != nil && !isFolder(dir) { // another process may have been faster
		return err
	}
	return nil
}

// Mkdir creates a private directory. The error wraps [fs.ErrExist] if the path exists.
func Mkdir(dir string) error {
	sa, err := attributes(true)
	if err != nil {
		return err
	}
	name, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.CreateDirectory(name, sa)
	}
	if err != nil {
		return &fs.PathError{Op: "mkdir", Path: dir, Err: err}
	}
	return nil
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// Adopt makes an empty directory private. New files inherit its access control list, which outside a user's profile
// often lets every user write.
func Adopt(dir string) error {
	sa, err := attributes(true)
	if err != nil {
		return err
	}
	list, _, err := sa.SecurityDescriptor.DACL()
	if err == nil {
		err = windows.SetNamedSecurityInfo(dir, windows.SE_FILE_OBJECT, windows.DACL_SECURITY_INFORMATION|windows.PROTECTED_DACL_SECURITY_INFORMATION, nil, nil, list, nil)
	}
	if err != nil {
		return &fs.PathError{Op: "restricting access to", Path: dir, Err: err}
	}
	return nil
}
